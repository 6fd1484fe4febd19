// What is still to happen, earliest first.

/** A binary heap by `at`; things of one instant come in any, but always the same, order. */
export class EventHeap {
  #events = [];

  /** When the next event is due; Infinity when there is none. */
  get nextAt() {
    return this.#events[0]?.at ?? Number.POSITIVE_INFINITY;
  }

  get size() {
    return this.#events.length;
  }

  push(event) {
    const events = this.#events;
    let place = events.length;
    while (place > 0) {
      const above = (place - 1) >> 1;
      if (events[above].at <= event.at) break;
      events[place] = events[above];
      place = above;
    }
    events[place] = event;
  }

  pop() {
    const events = this.#events;
    const first = events[0];
    const last = events.pop();
    if (events.length > 0) this.#sink(last);
    return first;
  }

  #sink(event) {
    const events = this.#events;
    let place = 0;
    for (;;) {
      let below = 2 * place + 1;
      if (below >= events.length) break;
      if (below + 1 < events.length && events[below + 1].at < events[below].at) below += 1;
      if (events[below].at >= event.at) break;
      events[place] = events[below];
      place = below;
    }
    events[place] = event;
  }
}
