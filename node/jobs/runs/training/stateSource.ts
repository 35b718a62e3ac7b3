/** Sends a job's global state to participants that are behind: whole, or in parts if it is large. */
import { setImmediate as nextTurn } from "node:timers/promises";
import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError, hasCode } from "#crypto/error.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import {
	decodeTrainingMessage,
	type JobState,
	resultHash,
	type TrainingMessage,
	type TrainingOutput,
} from "#protocols/training/index.ts";
import { PARTS_AT_ONCE, partCount, partOf, STATE_PART_BYTES } from "#protocols/training/stateParts.ts";
import type { JobPlan } from "#src/jobs/jobPlan.ts";

/**
 * A longer state is offered in parts even if it fits in one payload. A peer asks several holders, and would otherwise get
 * a copy from each. For a shorter one, the offers' round trips cost more than the copies.
 */
export const MAX_WHOLE_BYTES = PARTS_AT_ONCE * STATE_PART_BYTES;
/** A state stays in memory this long after the last request for it. */
const KEPT_MS = 20_000;
/** A job serves only its head and its certified checkpoint. */
const MAX_KEPT = 2;
/** Twice what a peer asks for at once, because its next requests can overtake its acknowledgments. */
const MAX_SENDS_PER_PEER = 2 * PARTS_AT_ONCE;
/** Twice the limit on the past sums of correlated noise, which are the largest part that a state gains. */
const GROWTH_BYTES = 2 ** 29;

interface Deps {
	readonly read: (state: JobState) => Promise<Uint8Array>;
	readonly send: (to: PeerId, message: TrainingMessage, blob?: Uint8Array) => Promise<void>;
}

interface Kept {
	readonly bytes: Promise<Uint8Array>;
	readonly expiry: NodeJS.Timeout;
	partHashes?: Promise<Uint8Array[]>;
}

export class StateSource {
	readonly #deps: Deps;
	/** By the state's hash. All peers share one copy. */
	readonly #kept = new Map<string, Kept>();
	readonly #sending = new Map<PeerId, Set<string>>();

	constructor(deps: Deps) {
		this.#deps = deps;
	}

	/** Answers a request. It is dropped if the same answer, or too many, are still on their way to that peer. */
	async give({ to, content, state, part }: Extract<TrainingOutput, { kind: "state_wanted" }>): Promise<void> {
		const { send } = this.#deps;
		const hash = resultHash(content);
		const name = `${toHex(hash)}/${part}`;
		const sending = this.#sending.get(to) ?? new Set();
		if (sending.has(name) || sending.size >= MAX_SENDS_PER_PEER) return;
		this.#sending.set(to, sending.add(name));
		try {
			const kept = this.#keep(toHex(content.stateHash), state);
			const bytes = await kept.bytes;
			if (part !== undefined) {
				if (part < partCount(bytes.length))
					await send(to, { kind: "state_part", hash, index: part }, partOf(bytes, part));
				return;
			}
			if (bytes.length <= MAX_WHOLE_BYTES) {
				try {
					return await send(to, { kind: "state", content }, bytes);
				} catch (error) {
					if (!hasCode(error, "network.too_large")) throw error;
				}
			}
			kept.partHashes ??= hashParts(bytes);
			const parts = await kept.partHashes;
			await send(to, { kind: "state_offer", content, sizeBytes: bytes.length, parts });
		} finally {
			sending.delete(name);
		}
	}

	stop(): void {
		for (const stateHash of this.#kept.keys()) this.#forget(stateHash);
	}

	#keep(stateHash: string, state: JobState): Kept {
		const known = this.#kept.get(stateHash);
		known?.expiry.refresh();
		if (known !== undefined) return known;
		const [oldest] = this.#kept.keys();
		if (oldest !== undefined && this.#kept.size >= MAX_KEPT) this.#forget(oldest);
		const expiry = setTimeout(() => this.#forget(stateHash), KEPT_MS).unref();
		const kept = { bytes: this.#deps.read(state), expiry };
		kept.bytes.catch(() => this.#forget(stateHash));
		this.#kept.set(stateHash, kept);
		return kept;
	}

	#forget(stateHash: string): void {
		clearTimeout(this.#kept.get(stateHash)?.expiry);
		this.#kept.delete(stateHash);
	}
}

/**
 * Returns a bound on the size of a job's states, and thus on the transfer that a false offer can cause. Later rounds add
 * the last aggregate, at twice the size of a message, and parts that the plan limits, such as past sums.
 */
export function maximumStateBytes(initialStateBytes: number, plan: Pick<JobPlan, "messageBytes">): number {
	return initialStateBytes + 2 * plan.messageBytes + GROWTH_BYTES;
}

/** @throws AlthingError `training.malformed`, also for the offer of a longer state */
export function decodeWithin(stateBytes: number, body: Uint8Array): TrainingMessage {
	const message = decodeTrainingMessage(body);
	if (message.kind !== "state_offer" || message.sizeBytes <= stateBytes) return message;
	throw new AlthingError(
		"training.malformed",
		`The peer offered a state of ${message.sizeBytes} bytes, but this job's states have at most ${stateBytes}.`,
	);
}

/** Yields between parts, so that a large state does not hold up the round's messages. */
async function hashParts(state: Uint8Array): Promise<Uint8Array[]> {
	const hashes: Uint8Array[] = [];
	for (let index = 0; index < partCount(state.length); index++) {
		hashes.push(sha256(partOf(state, index)));
		await nextTurn();
	}
	return hashes;
}
