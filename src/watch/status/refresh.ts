/**
 * The page's only script. Every 15 seconds, it fetches the page again and replaces the content of
 * the elements with the attribute `data-live`. A reload would erase what the user is typing, and
 * reset the scroll positions. It pauses while text is selected, or a link has the keyboard's focus.
 * A notice says why the page is not up to date, also while an answer is slow.
 */
export const refreshScript: string = `
const parts = [...document.querySelectorAll("[data-live]")];
const isBusy = () =>
  !getSelection().isCollapsed && getSelection().anchorNode.parentElement.closest("[data-live]") ||
  document.querySelector("[data-live] :focus-visible");
const notice = document.getElementById("stale");
const noAnswer = "Not up to date: the scheduler does not answer.";
async function refresh() {
  const response = await fetch(location.href, { signal: AbortSignal.timeout(60000) });
  const text = await response.text();
  const isPlain = response.headers.get("Content-Type")?.startsWith("text/plain");
  if (!response.ok) return isPlain ? "Not up to date. " + text : noAnswer;
  if (isBusy()) return "Paused while text is selected or a link has the focus. Click elsewhere to continue.";
  const page = new DOMParser().parseFromString(text, "text/html");
  const anchor = parts.find((part) => part.getBoundingClientRect().bottom > 0);
  const { top } = anchor.getBoundingClientRect();
  for (const part of parts) part.replaceChildren(...page.getElementById(part.id).childNodes);
  scrollBy(0, anchor.getBoundingClientRect().top - top);
  return "";
}
(async () => {
  for (;;) {
    await new Promise((resolve) => setTimeout(document.onvisibilitychange = resolve, 15000));
    if (document.hidden) continue;
    const slow = setTimeout(() => notice.textContent = noAnswer, 5000);
    notice.textContent = await refresh().catch(() => noAnswer);
    clearTimeout(slow);
  }
})();
`;
