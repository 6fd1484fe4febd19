/** The style sheet of the status page. Its colours are those of the report's theme. */
export const statusStyles: string = `
:root { color-scheme: light dark; --ground: #f6f5f1; --paper: #fffefb; --ink: #1d2430;
  --soft: #5b6472; --line: #e3e1da; --track: #f0eee8; --accent: #1f5fae; --work: #2f6db5;
  --stranded: #e0a13a; --warning: color-mix(in srgb, var(--stranded) 60%, black); }
@media (prefers-color-scheme: dark) { :root { --ground: #12151b; --paper: #1a1e26; --ink: #eceff4;
  --soft: #a3adbb; --line: #2d333e; --track: #232833; --accent: #8cbcf4; --work: #5b97dd;
  --stranded: #d79b3c; --warning: var(--stranded); } }
* { box-sizing: border-box; }
html { background: var(--ground); overflow-anchor: none; }
body { margin: 0 auto; max-width: 90rem; padding: 1rem clamp(0.75rem, 2vw, 2rem) 3rem;
  color: var(--ink); font: 0.875rem / 1.45 system-ui, sans-serif; font-variant-numeric: tabular-nums; }
a { color: var(--accent); text-decoration: none; }
a:hover { text-decoration: underline; }
header { display: flex; flex-wrap: wrap; gap: 0.25rem 1rem; align-items: baseline; }
h1 { margin: 0; font-size: 1.6rem; font-weight: 650; letter-spacing: -0.02em; }
h2 { margin: 0 0 0.5rem; font-size: 1.05rem; }
p { margin: 0.25rem 0; }
form { display: flex; flex: 0 1 28rem; gap: 0.5rem; margin-left: auto; min-width: 0; align-items: center; }
input, button { padding: 0.25rem 0.6rem; border: 1px solid var(--line); border-radius: 0.4rem;
  background: var(--paper); color: inherit; font: inherit; font-size: 1rem; }
input { flex: 1; width: 0; }
input[name=job] { flex: 2; }
section, .tile { padding: 0.75rem 1rem; border: 1px solid var(--line); border-radius: 0.75rem;
  background: var(--paper); }
section { margin: 0.75rem 0; overflow-x: auto; }
#stale:not(:empty) { position: fixed; inset: auto 0 0; z-index: 1; margin: 0; padding: 0.5rem 1rem;
  background: var(--ink); color: var(--paper); }
#summary { display: flex; flex-wrap: wrap; gap: 0.75rem; margin-top: 0.75rem; }
.tile { flex: 1 1 8rem; color: inherit; }
.tile .warning { display: inline-block; font-size: 0.75rem; white-space: nowrap; }
.tile b { display: block; font-size: 1.75rem; line-height: 1.15; }
.total { flex: 3 1 20rem; }
table { width: 100%; border-collapse: collapse; }
th, td { padding: 0.3rem 1rem 0.3rem 0; text-align: left; vertical-align: top; }
thead th, .soft { color: var(--soft); font-weight: 400; }
tbody { border-top: 1px solid var(--line); }
.jobs td { min-width: 6rem; overflow-wrap: anywhere; }
.jobs :is([data-title=Job], [data-title=Start]) { min-width: 12rem; }
.jobs [data-title=Resources] { min-width: 10rem; }
.jobs [data-title=Reason] { width: 36%; }
.jobs [data-title=Error] { width: 55%; }
.jobs [colspan] { padding-top: 0; }
.id { display: inline-block; }
.amount { text-align: right; white-space: nowrap; }
.warning, .problem .title span { color: var(--warning); }
.error { white-space: pre-wrap; }
.nodes { display: grid; grid-template-columns: repeat(auto-fill, minmax(14rem, 1fr)); gap: 0.5rem;
  margin: 0; padding: 0; list-style: none; font-size: 0.75rem; overflow-wrap: anywhere; }
.nodes li { padding: 0.35rem 0.6rem; border: 1px solid var(--line); border-radius: 0.5rem; }
.nodes .problem { border-color: var(--stranded); }
.title { display: flex; gap: 0.5rem; justify-content: space-between; color: var(--soft); }
.title a { font-size: 0.875rem; font-weight: 600; }
.use { display: grid; grid-template-columns: auto minmax(2rem, 1fr) auto; gap: 0 0.5rem;
  white-space: nowrap; }
.nodes .amount { min-width: 7.5em; }
.bar { position: relative; width: 11rem; height: 0.6rem; margin-top: 0.3rem;
  background: var(--track); }
.use .bar { width: auto; margin: auto 0; }
.bar > * { position: absolute; height: 100%; }
.used { background: var(--work); }
.other { background: var(--soft); }
.borrowed { background: var(--stranded); }
.bar .guarantee { top: -3px; height: calc(100% + 6px); border-right: 2px solid var(--ink); }
nav { display: flex; gap: 1rem; margin-top: 0.5rem; }
@media (max-width: 66rem) {
  .jobs, .jobs tbody { display: block; }
  .jobs thead, .jobs td:empty { display: none; }
  .jobs tbody { padding: 0.5rem 0; }
  .jobs tr { display: flex; flex-wrap: wrap; gap: 0.1rem 1rem; }
  .jobs tr td:nth-child(n) { min-width: 0; padding: 0; }
  .jobs td:first-child, .jobs [data-title=Reason], .jobs [data-title=Error] { flex-basis: 100%; }
  .jobs td:not(:first-child)::before { content: attr(data-title) ": "; color: var(--soft); }
  .tile { flex-basis: 4rem; padding: 0.5rem; }
  .total { flex-basis: 100%; }
  section { padding: 0.75rem 0.5rem; }
  .nodes { grid-template-columns: repeat(auto-fill, minmax(9.5rem, 1fr)); }
  .nodes .use { grid-template-columns: auto 1fr; grid-auto-flow: dense; }
  .nodes li { padding: 0.35rem; }
  .nodes .amount { min-width: 0; }
  .nodes .bar { grid-column: 1 / -1; height: 0.3rem; }
}
`;
