/**
 * Stores this organization's private per-job state (see src/techniques/training/local/localState.ts),
 * encrypted: the committed state, and the states proposed by contributions in flight.
 *
 * A proposal is durable before its contribution leaves. It is committed when a certificate shows that its
 * attempt was unmasked with this organization among the survivors. Any other certificate for that round or a
 * later one discards it. A standing proposal is the exception: it is committed whatever the round's outcome,
 * because others may have seen what the contribution revealed of it.
 */

import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { RoundResult } from "#protocols/training/index.ts";
import type { CommonOrder } from "#src/techniques/psi/keyRecords.ts";
import { oneAtATime } from "../../api/oneAtATime.ts";
import { defineCollection } from "../../store/collection.ts";
import type { Collection, Store } from "../../store/index.ts";

const blobHash = z.string().regex(/^[0-9a-f]{64}$/);

const recordSchema = z.strictObject({
	/** The blob of the committed state; absent before the first commit. */
	state: blobHash.optional(),
	/** The blob of the aligned record order. */
	order: blobHash.optional(),
	/** Whether the work that follows the last round is done. */
	finished: z.boolean().optional(),
	proposals: z.array(
		z.strictObject({
			round: z.int(),
			attempt: z.int(),
			state: blobHash,
			standing: z.boolean().optional(),
		}),
	),
});
type Kept = z.infer<typeof recordSchema>;
export const LOCAL_STATES = defineCollection("site-states", recordSchema, "keep");

const orderSchema = z.strictObject({ rows: z.instanceof(Uint8Array), digest: z.instanceof(Uint8Array) });

export interface SettledRound extends Pick<RoundResult, "round" | "outcome" | "survivors"> {
	/** The only attempt that can have unmasked this node's input; undefined if no certificate names one. */
	readonly attempt: number | undefined;
}

export class LocalStates {
	readonly #blobs: Store["blobs"];
	readonly #records: Collection<Kept>;
	readonly #self: PeerId;
	/** Serializes changes, because each reads the record that it replaces. */
	readonly #inTurn = oneAtATime();

	constructor(store: Pick<Store, "blobs" | "collection">, self: PeerId) {
		this.#blobs = store.blobs;
		this.#records = store.collection(LOCAL_STATES);
		this.#self = self;
	}

	/**
	 * Returns the committed state, if any. A standing proposal counts immediately: its noise may have been
	 * seen, so a recomputed round must not draw that noise again.
	 * @param assumed an uncertified round to treat as certified; nothing is stored for it
	 * @throws AlthingError `store.corrupt_record` if the state is missing on disk
	 */
	async latest(jobId: string, assumed?: SettledRound): Promise<Uint8Array | undefined> {
		const kept = await this.#kept(jobId);
		const settled = assumed === undefined ? kept : this.#after(kept, assumed);
		const { state } = settled.proposals.findLast(({ standing }) => standing === true) ?? settled;
		return state === undefined ? undefined : this.#read(jobId, state);
	}

	async #read(jobId: string, hash: string): Promise<Uint8Array> {
		const bytes = await this.#blobs.get(hash);
		if (bytes !== undefined) return bytes;
		throw new AlthingError(
			"store.corrupt_record",
			`This organization's local state for job ${jobId} is damaged or missing on disk, and no other node has it. The job cannot continue on this node.`,
			{ collection: "blobs", record: hash },
		);
	}

	/** Durably stores the aligned record order. */
	async align(jobId: string, { rows, digest }: CommonOrder): Promise<void> {
		const bytes = encodeCanonical({ rows: new Uint8Array(rows.slice().buffer), digest });
		await this.#change(jobId, async (kept) => ({ ...kept, order: await this.#blobs.put(bytes) }));
	}

	/**
	 * Returns the aligned record order, if any.
	 * @throws AlthingError `store.corrupt_record` as {@link latest}
	 */
	async order(jobId: string): Promise<CommonOrder | undefined> {
		const { order } = await this.#kept(jobId);
		if (order === undefined) return undefined;
		const bytes = await this.#read(jobId, order);
		const { rows, digest } = orderSchema.parse(decodeCanonical(bytes, bytes.length));
		return { rows: new Int32Array(rows.slice().buffer), digest };
	}

	async finished(jobId: string): Promise<boolean> {
		return (await this.#kept(jobId)).finished === true;
	}

	/**
	 * Durably stores the state to commit if this attempt's contribution is summed.
	 * @param standing commit it whatever the round's outcome
	 */
	async propose(
		jobId: string,
		round: number,
		attempt: number,
		bytes: Uint8Array,
		standing = false,
	): Promise<void> {
		await this.#change(jobId, async (kept) => {
			const state = await this.#blobs.put(bytes);
			const proposal = { round, attempt, state, ...(standing ? { standing } : {}) };
			const others = kept.proposals.filter((other) => other.round !== round || other.attempt !== attempt);
			return { ...kept, proposals: [...others, proposal] };
		});
	}

	/** Commits or discards the proposals of a certified round. Idempotent. */
	async settle(jobId: string, certified: SettledRound): Promise<void> {
		await this.#change(jobId, async (kept) => this.#after(kept, certified));
	}

	#after(kept: Kept, { round, attempt, outcome, survivors }: SettledRound): Kept {
		const settled = kept.proposals.filter((proposal) => proposal.round <= round);
		if (settled.length === 0) return kept;
		const ofRound = settled.filter((proposal) => proposal.round === round);
		const summed =
			outcome === "released" && survivors.includes(this.#self)
				? ofRound.findLast((proposal) => attempt === undefined || proposal.attempt === attempt)
				: undefined;
		const counts = summed ?? settled.findLast(({ standing }) => standing === true);
		return {
			...kept,
			...(counts === undefined ? {} : { state: counts.state }),
			proposals: kept.proposals.filter((proposal) => proposal.round > round),
		};
	}

	/** Durably stores the final state of a job. */
	async finish(jobId: string, bytes: Uint8Array): Promise<void> {
		await this.#change(jobId, async ({ order }) => {
			const state = await this.#blobs.put(bytes);
			return { ...(order === undefined ? {} : { order }), state, finished: true, proposals: [] };
		});
	}

	/**
	 * Replaces a job's record, and only then deletes unused blobs. A record must never refer to a deleted
	 * state.
	 */
	async #change(jobId: string, changed: (kept: Kept) => Promise<Kept>): Promise<void> {
		await this.#inTurn(async () => {
			const before = await this.#kept(jobId);
			const after = await changed(before);
			if (after === before) return;
			await this.#records.put(jobId, after);
			const named = statesIn(after);
			for (const state of statesIn(before)) if (!named.has(state)) await this.#blobs.delete(state);
		});
	}

	async #kept(jobId: string): Promise<Kept> {
		return (await this.#records.get(jobId)) ?? { proposals: [] };
	}
}

/** Returns the hashes of the blobs that a job's record names. */
export function statesIn({ state, order, proposals }: Kept): Set<string> {
	const named = [state, order, ...proposals.map((proposal) => proposal.state)];
	return new Set(named.filter((hash) => hash !== undefined));
}
