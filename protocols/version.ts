/**
 * The version of the peer-to-peer protocols. It covers all messages, signed and hashed content, and how sums
 * are computed.
 *
 * Increment it, at most once between releases, for any change that the last release would misread or refuse.
 * Nodes with different versions do not link. Their logs, `althing doctor`, `althing peers` and `althing job
 * show` report which side must upgrade and to which package version, so raise the package version too.
 */
export const PROTOCOL_VERSION = 4;
