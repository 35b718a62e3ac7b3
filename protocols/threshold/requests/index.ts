/**
 * Threshold signing, decryption and beacon evaluation with the federation's key, on a member's request.
 *
 * @example
 * ```ts
 * const requests = new KeyRequests({ self, random: randomBytes });
 * carryOut(requests.setKey(keyring.current()));
 * const { id, effects } = requests.request({ kind: "signature", statement });
 * carryOut(effects); // later outputs { kind: "done", id, result }
 * ```
 */

export type { CurrentKey } from "../outputs.ts";
export type { HeldRequest, Verdict } from "./holder.ts";
export { KeyRequests } from "./keyRequests.ts";
export { decodeKeyRequestMessage, encodeKeyRequestMessage, type KeyRequestMessage } from "./messages.ts";
export type { RequestOutput, RequestProgress } from "./outputs.ts";
export { capsuleSchema, type KeyUse, useIdOf } from "./uses.ts";
