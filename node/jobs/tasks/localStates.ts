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
import { decodeCanonical, encodeCanonical } from "../../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../../crypto/error.ts";
import type { PeerId } from "../../../crypto/primitives/identity.ts";
import type { RoundResult } from "../../../protocols/training/index.ts";
import type { CommonOrder } from "../../../src/techniques/psi/keyRecords.ts";
import type { Collection, Store } from "../../store/index.ts";

const blobHash = z.string().regex(/^[0-9a-f]{64}$/);

const recordSchema = z.strictObject({
	/** Blob of the state that counts; none before the first round that did. */
	state: blobHash.optional(),
	/** Blob of the order in which its records are those of other organizations. */
	order: blobHash.optional(),
	/** Everything is done that the job leaves to be done when its rounds are over. */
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

const orderSchema = z.strictObject({ rows: z.instanceof(Uint8Array), digest: z.instanceof(Uint8Array) });

export interface SettledRound extends Pick<RoundResult, "round" | "outcome" | "survivors"> {
	/** The only attempt that can have opened this site's part; undefined where no certificate says which. */
	readonly attempt: number | undefined;
}

export class LocalStates {
	readonly #blobs: Store["blobs"];
	readonly #records: Collection<Kept>;
	readonly #self: PeerId;
	/** Changes take turns: each reads the record that it replaces. */
	#last: Promise<unknown> = Promise.resolve();

	constructor(store: Pick<Store, "blobs" | "collection">, self: PeerId) {
		this.#blobs = store.blobs;
		this.#records = store.collection("site-states", recordSchema);
		this.#self = self;
	}

	/**
	 * The state that counts; undefined before there is one. A standing proposal counts at once: its noise may have been
	 * seen, so a round that is computed again, as after a restart, must not draw that noise a second time.
	 * @param assumed a round that is not certified yet, and is taken as if it were; nothing is stored of that
	 * @throws AlthingError `store.corrupt_record` when the disk has lost it: nobody else has one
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

	/** Stores durably in which order the site's records are those of other organizations. */
	async align(jobId: string, { rows, digest }: CommonOrder): Promise<void> {
		const bytes = encodeCanonical({ rows: new Uint8Array(rows.slice().buffer), digest });
		await this.#change(jobId, async (kept) => ({ ...kept, order: await this.#blobs.put(bytes) }));
	}

	/** That order; undefined before there is one. @throws AlthingError `store.corrupt_record` as {@link latest} */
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
	 * Stores durably what the site keeps if its contribution to this attempt is summed.
	 * @param standing whatever becomes of the round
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

	/** Takes up a certified round of the job; again, or for a round without a proposal, it changes nothing. */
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

	/** Stores durably what the site keeps after the job's end. */
	async finish(jobId: string, bytes: Uint8Array): Promise<void> {
		await this.#change(jobId, async ({ order }) => {
			const state = await this.#blobs.put(bytes);
			return { ...(order === undefined ? {} : { order }), state, finished: true, proposals: [] };
		});
	}

	/** Replaces a job's record, the record first: it must never name a state that is gone. */
	async #change(jobId: string, changed: (kept: Kept) => Promise<Kept>): Promise<void> {
		const turn = this.#last.then(async () => {
			const before = await this.#kept(jobId);
			const after = await changed(before);
			if (after === before) return;
			await this.#records.put(jobId, after);
			const named = statesIn(after);
			for (const state of statesIn(before)) if (!named.has(state)) await this.#blobs.delete(state);
		});
		this.#last = turn.catch(() => {});
		await turn;
	}

	async #kept(jobId: string): Promise<Kept> {
		return (await this.#records.get(jobId)) ?? { proposals: [] };
	}
}

function statesIn({ state, order, proposals }: Kept): Set<string> {
	const named = [state, order, ...proposals.map((proposal) => proposal.state)];
	return new Set(named.filter((hash) => hash !== undefined));
}
