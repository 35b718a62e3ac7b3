/** The size that a job's payloads may have on this node. */
import { MAX_JOB_PAYLOAD_BYTES } from "../network/port.ts";

export const DEFAULT_PAYLOAD_MIB = 128;

/** An accepted job may exceed `maximumPayloadMiB`, unless the operator has lowered that key to keep large jobs out. */
export function jobPayloadBytes({ maximumPayloadMiB }: { readonly maximumPayloadMiB: number }): number {
	return maximumPayloadMiB < DEFAULT_PAYLOAD_MIB ? maximumPayloadMiB * 2 ** 20 : MAX_JOB_PAYLOAD_BYTES;
}
