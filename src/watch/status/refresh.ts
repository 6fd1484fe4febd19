/**
 * The page's only script. Every 15 seconds, it fetches the page again and replaces the content of
 * the elements with the attribute `data-live`. A reload would erase what the user is typing, and
 * reset the scroll positions. It waits while text is selected, or a link has the keyboard's focus.
 */
export const refreshScript: string = `
const parts = [...document.querySelectorAll("[data-live]")];
const isBusy = () =>
  !getSelection().isCollapsed && getSelection().anchorNode.parentElement.closest("[data-live]") ||
  document.querySelector("[data-live] :focus-visible");
async function refresh() {
  const response = await fetch(location.href, { signal: AbortSignal.timeout(60000) });
  if (!response.ok) throw new Error(await response.text());
  const page = new DOMParser().parseFromString(await response.text(), "text/html");
  if (isBusy()) return;
  const anchor = parts.find((part) => part.getBoundingClientRect().bottom > 0);
  const { top } = anchor.getBoundingClientRect();
  for (const part of parts) part.replaceChildren(...page.getElementById(part.id).childNodes);
  scrollBy(0, anchor.getBoundingClientRect().top - top);
}
async function repeat() {
  const notice = document.getElementById("stale");
  if (!document.hidden)
    notice.textContent = await refresh().then(() => "", (error) => "Not up to date: " + error.message);
  setTimeout(repeat, 15000);
}
setTimeout(repeat, 15000);
`;
