/** The style sheet of the status page. Its colours are those of the report's theme. */
export const statusStyles: string = `
:root { color-scheme: light dark; --ground: #f6f5f1; --paper: #fffefb; --ink: #1d2430;
  --soft: #5b6472; --line: #e3e1da; --track: #f0eee8; --accent: #1f5fae; --work: #2f6db5;
  --stranded: #e0a13a; }
@media (prefers-color-scheme: dark) { :root { --ground: #12151b; --paper: #1a1e26; --ink: #eceff4;
  --soft: #a3adbb; --line: #2d333e; --track: #232833; --accent: #8cbcf4; --work: #5b97dd;
  --stranded: #d79b3c; } }
* { box-sizing: border-box; }
html { background: var(--ground); }
body { margin: 0 auto; max-width: 82rem; padding: 1.25rem clamp(0.75rem, 3vw, 2.5rem) 3rem;
  color: var(--ink); font: 1rem / 1.5 system-ui, sans-serif; font-variant-numeric: tabular-nums; }
a { color: var(--accent); }
h1 { margin: 0.25rem 0; font-size: 2rem; font-weight: 650; letter-spacing: -0.02em; }
h2 { margin: 0 0 0.5rem; font-size: 1.15rem; }
p { margin: 0.25rem 0; }
form { display: flex; flex-wrap: wrap; gap: 0.5rem 1rem; margin: 1rem 0; align-items: center; }
input, button { padding: 0.2rem 0.6rem; border: 1px solid var(--line); border-radius: 0.4rem;
  background: var(--paper); color: inherit; font: inherit; }
section { margin: 1.25rem 0; padding: 1rem 1.1rem; border: 1px solid var(--line);
  border-radius: 0.75rem; background: var(--paper); overflow-x: auto; }
table { width: 100%; border-collapse: collapse; font-size: 0.875rem; }
th, td { padding: 0.35rem 0.75rem 0.35rem 0; text-align: left; vertical-align: top; }
thead th, .soft { color: var(--soft); font-weight: 400; }
tbody { border-top: 1px solid var(--line); }
.amount { text-align: right; white-space: nowrap; }
.text { min-width: 15rem; overflow-wrap: anywhere; }
.bar { position: relative; width: 11rem; height: 0.6rem; margin-top: 0.4rem;
  background: var(--track); }
.bar > * { position: absolute; height: 100%; }
.used { background: var(--work); }
.borrowed { background: var(--stranded); }
.bar .guarantee { top: -3px; width: 2px; height: calc(100% + 6px); background: var(--ink); }
nav { display: flex; gap: 1rem; margin-top: 0.5rem; font-size: 0.875rem; }
`;
