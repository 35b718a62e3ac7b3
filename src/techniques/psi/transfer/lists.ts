/** The lists that the parties exchange in PSI by oblivious transfer, and their chunk sizes. */

import { ELEMENT_BYTES } from "#crypto/primitives/ristretto255.ts";
import { CHOICES } from "#crypto/psi/transfer/bins.ts";
import { CLAIM_BYTES, TAG_BYTES } from "#crypto/psi/transfer/matching.ts";
import { BIN_BYTES, CHUNK_BINS, COLUMNS } from "#crypto/psi/transfer/obliviousFunction.ts";

/** The lists, in the order in which they are sent. */
export const TRANSFER_LISTS = {
	/** Receiver: its key count and its base OT message. */
	offer: { unitBytes: 4 + ELEMENT_BYTES, chunkUnits: 1 },
	/** Sender: its base OT messages, chosen by the bits of its secret. */
	answer: { unitBytes: ELEMENT_BYTES, chunkUnits: COLUMNS },
	/** Receiver: by bin. */
	bins: { unitBytes: BIN_BYTES, chunkUnits: CHUNK_BINS },
	/** The sender's tags: one for each bin that a key may be in. */
	tags: { unitBytes: CHOICES * TAG_BYTES, chunkUnits: 16_384 },
	/** Receiver: the intersection, if the sender is a recipient. */
	claims: { unitBytes: CLAIM_BYTES, chunkUnits: 16_384 },
} as const;

export type TransferList = keyof typeof TRANSFER_LISTS;
