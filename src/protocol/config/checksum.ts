import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";

/** The checksum of a configuration's text, ignoring an embedded `checksum` entry. */
export function checksumOf(text: string): string {
  const counted = text.replace(/checksum: [0-9a-fA-F]{64}/g, "");
  return bytesToHex(sha256(utf8ToBytes(counted))).toUpperCase();
}
