import { userInfo } from "node:os";

/** The name of the user that runs this process. */
export function currentUser(): string {
  try {
    return userInfo().username;
  } catch {
    // In a container, a user may have no name.
    return `uid${process.getuid?.()}`;
  }
}
