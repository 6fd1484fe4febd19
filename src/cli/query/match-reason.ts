/**
 * Whether the `because:` text of an expectation occurs in a pending reason, in its current wording
 * or in that of an earlier release, which existing expectation files contain. Quotes are ignored.
 */
export function matchesReason(reason: string, because: string): boolean {
  const current = withoutQuotes(reason);
  const previous = current.replace(expectedStart, (_, word: string, time: string) => {
    const when = word.replace("by", "at").replace("within", "in");
    return `to start ${when}${time} at the latest`;
  });
  const earlier = earlierWording.reduce((text, [from, to]) => text.replace(from, to), previous);
  return [current, previous, earlier].some((text) => text.includes(withoutQuotes(because)));
}

/** Up to release 0.5, the start of a reservation was stated as a bound. */
const expectedStart =
  /with a start expected (\w+)(.*?), unless work that goes first takes its place/;

function withoutQuotes(text: string): string {
  return text.replaceAll('"', "");
}

/** Replacements that turn an unquoted current message into the early one, applied in order. */
const earlierWording: readonly (readonly [current: string | RegExp, earlier: string])[] = [
  ["cannot create root", "cannot make root"],
  [" dynamic queues:", " queues made at run time:"],
  ["a quantity is not an integer", "an amount is no whole number"],
  ["no rule gave a queue", "none leads anywhere"],
  ["matched, skipped", "matched, passed over"],
  [/^group (.+) has (\d+ of \d+) members$/, "$2 members of $1 are there"],
  [/^gang member (.+) cannot be scheduled yet/, "$1 of its gang is held back"],
  ["it has scheduling gates or is being deleted", "it is held back"],
  [
    /^PersistentVolumeClaim (\S+) .*/,
    "Claim $1 has no volume that is known to be within reach of all nodes.",
  ],
  [" is not a valid quantity of ", " is no amount of "],
  ["The total requests of the pod are too large", "The pod needs more than can be counted"],
  [
    "the total requests of the gang are too large",
    "all members together need more than can be counted",
  ],
  [" is not a task group", " is no task group"],
  ["the pod names task group", "the pod is of task group"],
  [", which is not declared.", ", which is not there."],
  [" members exceed the limit of ", " members are more than "],
  [" task groups exceed the limit of ", " task groups are more than "],
  ["the format of a pod spec", "what a pod's spec has there"],
  [", its required node, refuses it", ", for which it was made, refuses it"],
  ["a map of strings", "texts by name"],
  ["a map of quantities", "amounts by name"],
  ["anti-affinity of existing pods", "anti-affinity of others"],
  ["expected a string", "expected a text"],
  ["a non-negative integer", "a whole number from 1 on"],
  ["no nodes with capacity", "no node that offers anything"],
  ["accepts no new allocations", "starts nothing new"],
  [/no free application slot: (\d+ of \d+)/, "no room for another application: $1 are"],
  [
    /^(.+) starts one application at a time, and another is starting/,
    "another application is starting, and $1 starts one at a time",
  ],
  ["starts one gang at a time", "starts one at a time"],
  ["is ahead and needs the same resources", "came first and waits for the same room"],
  ["not yet requested", "have yet to come"],
  ["insufficient headroom for the whole gang", "no room for its whole gang"],
  ["insufficient headroom", "no room for this"],
  [/ in use,(.*) (\S+) requested/, " are used,$1 and it needs $2"],
  ["reserved for other gangs", "are kept for other gangs"],
  ["is still terminating", "has yet to make room for it"],
  [
    "its application is in backoff after too many unschedulable asks",
    "too many asks of its application found no node, so it pauses for a while",
  ],
  ["too little free capacity for", "the nodes have no room for"],
  [/ \(largest free amount: (.*?)\)/, ", the most on any is $1"],
  ["would be large enough when empty", "would do when empty"],
  [/has a reservation for ([^\s,;]+)/, "is kept for $1, which waited long"],
  [/^(node .+) is reserved for it, but is/, "room is kept for it on $1, which is"],
  [/^(node .+) is reserved for it, but (.+) terminate/, "room is kept for it on $1, where $2 go"],
  [/free capacity (is|are) reserved for other work/, "room $1 kept for others"],
  [/its required (node .+) is not registered/, "it can only run on $1, which is not there"],
  [
    /each gang member fits alone, but all (\d+) do not fit together/,
    "the nodes have room for each member of its gang, but not for all $1",
  ],
  ["with free capacity meets its constraints", "that has room will do"],
  ["it can never start as configured", "as things are this can never start"],
  [/allows at most (\S+ \S+),/, "allows $1 in all,"],
];
