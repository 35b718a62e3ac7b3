/** Buffers the messages for the next round that arrive while this node is still computing the current result. */
import { sizeOf } from "#crypto/encoding/byteParts.ts";
import { packedSize } from "#crypto/masking/ringPacking.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { MAX_SLICES } from "../../aggregation/index.ts";
import type { JobParticipants } from "../contract.ts";
import type { TrainingMessage } from "../messages.ts";

/** The number of messages that are buffered per participant, and again for its fast session. */
const MAX_EARLY = 8;
/** The message that comes with a slice only names it. */
const MAX_SLICE_BODY_BYTES = 64;

interface Early {
	readonly from: PeerId;
	readonly message: Extract<TrainingMessage, { kind: "sum" }>;
	readonly blob: Uint8Array | undefined;
}

export class EarlyMessages {
	/** A fast session's messages are not repeated, so they have their own queue, which no heartbeat can fill. */
	readonly #queues = new Map<string, readonly Early[]>();

	/**
	 * Keeps a message. Only a fast session sends a vector without an invitation, so the latest slices of one are kept for each of
	 * its members.
	 * @returns false if the message has any other payload
	 */
	keep(early: Early, participants: JobParticipants): boolean {
		const { from, message, blob } = early;
		const isFast = message.message.kind === "fast";
		const rings = [participants, participants.evaluationRing ?? participants];
		const vectorBytes = Math.max(...rings.map(({ length, modulusBits }) => packedSize(length, modulusBits)));
		if (blob !== undefined && (!isFast || blob.length > vectorBytes)) return false;
		const key = `${from} ${isFast}`;
		const queue = [...(this.#queues.get(key) ?? []), early];
		const dropped = new Set(queue.filter((one) => !isSlice(one)).slice(0, -MAX_EARLY));
		const loaded = queue.filter((one) => one.blob !== undefined);
		while (loaded.length > MAX_SLICES || sizeOf(loaded.map((one) => one.blob as Uint8Array)) > vectorBytes)
			dropped.add(loaded.shift() as Early);
		this.#queues.set(
			key,
			queue.filter((one) => !dropped.has(one)),
		);
		return true;
	}

	/** Empties the buffer, and returns the messages for this round. */
	take(round: number): Early[] {
		const all = [...this.#queues.values()].flat();
		this.#queues.clear();
		return all.filter(({ message }) => message.round === round);
	}
}

function isSlice({ message: { message }, blob }: Early): boolean {
	if (blob === undefined || message.kind !== "fast") return false;
	return message.decision === undefined && message.body.length <= MAX_SLICE_BODY_BYTES;
}
