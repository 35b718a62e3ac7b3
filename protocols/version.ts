/**
 * The protocol version, which covers all messages, all signed and hashed content, and how every job is computed. Two nodes
 * link only if theirs are equal. Raise it once in each release that changes any of these.
 */
export const PROTOCOL_VERSION = 5;
