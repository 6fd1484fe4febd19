/** Repeats a check until it no longer throws. Throws what it threw last once the time is over. */
export async function until<T>(
  check: () => Promise<T>,
  withinMs = 60_000,
  everyMs = 200,
): Promise<T> {
  const end = Date.now() + withinMs;
  for (;;) {
    try {
      return await check();
    } catch (error) {
      if (Date.now() > end) throw error;
      await new Promise((resolve) => setTimeout(resolve, everyMs));
    }
  }
}
