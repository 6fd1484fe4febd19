/** Quotes a word for a POSIX shell. */
export function shellWord(word: string): string {
  return /^[\w./][\w+=:,./-]*$|^--[\w-]*$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}
