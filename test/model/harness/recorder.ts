/** Records what the honest members of a simulated job write, send, mask and have charged. */
import { decodeCanonical, equalBytes, toHex } from "#crypto/encoding/cbor.ts";
import { decodeHeldFast } from "#protocols/aggregation/fast/heldSession.ts";
import { decodeFastMessage } from "#protocols/aggregation/fast/messages.ts";
import { decodeMessage, type SumValue, valueHash } from "#protocols/aggregation/index.ts";
import type { Effects, PeerId, Work } from "#protocols/contract.ts";
import type { Statement } from "#protocols/decision/statements.ts";
import type {
	TrainingMessage,
	TrainingOutput,
	TrainingTask,
	TrainingTaskResult,
} from "#protocols/training/index.ts";
import { decodeWriteAhead } from "#protocols/training/writeAhead.ts";
import { seal, unseal } from "#src/privacy/kernel/sealing.ts";
import type { OwnedTask } from "../../protocols/ownedMachine.ts";
import type { JobSimulation } from "../../protocols/training/jobSimulation.ts";
import { FAST, full } from "./model.ts";

/** Something that a member did in a round. */
export type Deed = { readonly round: number } & (
	| { readonly kind: "sign" | "send" | "certify"; readonly statement: Statement }
	| { readonly kind: "begin" | "rebuild" | "sync" | "ownSeed" }
	| { readonly kind: "charge" | "refund"; readonly iteration: number }
	| { readonly kind: "mask"; readonly session: number; readonly sizedFor: number; readonly isRepeat: boolean }
	| { readonly kind: "input"; readonly session: number }
	| { readonly kind: "share"; readonly session: number; readonly proposal?: string | undefined }
);

export type ChargeTask = Extract<TrainingTask, { kind: "charge" }>;
export type Certified = Extract<TrainingOutput, { kind: "round" }>;
export type StepEffects = Effects<readonly Deed[], Deed, Certified, readonly Deed[]>;

export type Recorded = { readonly peer: PeerId } & (
	| { readonly kind: "step"; readonly effects: StepEffects }
	| { readonly kind: "charge"; readonly task: ChargeTask }
	| { readonly kind: "rebuild"; readonly round: number }
	| { readonly kind: "crash"; readonly journal: readonly Uint8Array[] }
);

/** The messages of a full session that carry a secret of its sum. */
const REVEALING = ["reveal", "shareReply", "edgeReply", "ownEdges", "opening", "conviction"];

export class Recorder {
	readonly job: JobSimulation;
	readonly honest: readonly PeerId[];
	readonly recorded: Recorded[] = [];
	/** By hex hash. */
	readonly values = new Map<string, SumValue>();
	/** The session of each proposal that an honest member has stored, by hex hash. */
	readonly sessions = new Map<string, number>();
	/** The size of each round's fast session. */
	readonly sessionSizes = new Map<number, number>();

	/** By `peer round`. */
	readonly #ownSeeds = new Map<string, Uint8Array>();
	/** The round that each member last trained for since it started. */
	readonly #trained = new Map<PeerId, number>();
	/** The vectors with reduced noise, and the number of members that it assumes. */
	readonly #reduced = new WeakMap<ArrayBufferLike, number>();
	/** Each use of a mask's key, with that number for the vector under it. */
	readonly #masks = new Map<string, number>();

	/** @param job has not run yet */
	constructor(job: JobSimulation, cheaters: readonly number[]) {
		this.job = job;
		this.honest = job.peers.filter((_, index) => !cheaters.includes(index));
		job.simulation.observe({
			stepped: (peer, effects) => this.honest.includes(peer) && this.#noteStep(peer, effects),
			crashed: (peer) => this.honest.includes(peer) && this.#noteCrash(peer),
			completed: (peer, { task }, result) =>
				this.honest.includes(peer) ? this.#complete(peer, task, result) : result,
		});
	}

	#noteCrash(peer: PeerId): void {
		this.#trained.delete(peer);
		this.recorded.push({ peer, kind: "crash", journal: [...this.job.simulation.durable(peer)] });
	}

	/** The simulated learner has no noise, so a copy of its vector stands for the one with reduced noise. */
	#complete(peer: PeerId, task: TrainingTask, result: TrainingTaskResult): TrainingTaskResult {
		if (task.kind === "charge") this.recorded.push({ peer, kind: "charge", task });
		if (task.kind !== "contribute" || task.fastSet === undefined || result.kind !== "contribution")
			return result;

		const { value, draws } = unseal(result.output);
		const fast = { set: task.fastSet, vector: value.vector.slice() };
		this.#reduced.set(fast.vector.buffer, fast.set.members);
		return { ...result, output: seal({ ...value, fast }, draws) };
	}

	#noteStep(peer: PeerId, step: Effects<TrainingMessage, OwnedTask<TrainingTask>, TrainingOutput>): void {
		const { persist = [], send = [], work = [], output = [] } = step;
		for (const { task } of work.map((one) => one.task)) {
			if (task.kind !== "contribute") continue;
			if (this.#trained.get(peer) === task.round)
				this.recorded.push({ peer, kind: "rebuild", round: task.round });
			this.#trained.set(peer, task.round);
		}

		const effects = {
			persist: persist.map((record) => this.#readRecord(peer, record)),
			send: send
				.map(({ to, message }) => ({ to, message: this.#readMessage(peer, message) }))
				.filter(({ message }) => message.length > 0),
			work: work.flatMap((one) => this.#readMasking(one).map((task) => ({ id: one.id, task }))),
			output: output.filter((one) => one.kind === "round"),
		};
		if (Object.values(effects).some(({ length }) => length > 0))
			this.recorded.push({ peer, kind: "step", effects });
	}

	#readRecord(peer: PeerId, bytes: Uint8Array): Deed[] {
		const written = decodeWriteAhead(bytes);
		if (written.kind !== "sum") return [];
		const { round, record, secrets } = written;
		for (const value of record.values) this.values.set(toHex(valueHash(value)), value);

		const held = secrets && this.job.blobs(this.job.peers.indexOf(peer)).get(toHex(secrets));
		if (held !== undefined && record.fast) {
			const session = decodeHeldFast(held);
			this.sessions.set(toHex(session.proposed.origin.proposalHash), FAST);
			this.#ownSeeds.set(`${peer} ${round}`, session.secrets.selfSeed);
		} else if (held !== undefined && record.held !== undefined) {
			const message = decodeMessage((decodeCanonical(held) as { proposal: Uint8Array }).proposal);
			if (message.kind === "propose")
				this.sessions.set(toHex(message.proposed.origin.proposalHash), full(record.held));
		} else if (record.fast) return [{ round, kind: "begin" }];

		return record.kept.map((kept) =>
			"statement" in kept
				? { round, kind: "sign", statement: kept.statement }
				: { round, kind: "certify", statement: kept.certificate.statement },
		);
	}

	#readMessage(peer: PeerId, outer: TrainingMessage): Deed[] {
		if (outer.kind !== "sum") return [];
		const { round, message } = outer;
		if (message.kind === "session") return readSession(round, full(message.iteration), message.body);
		if (message.kind === "heartbeat") return [];

		const { statements = [] } = (message.kind === "fast" ? message.decision : message)?.message ?? {};
		const own = statements
			.filter(({ by }) => by === peer)
			.map(({ statement }): Deed => ({ round, kind: "send", statement }));
		return message.kind === "fast" ? [...own, ...this.#readFast(peer, round, message.body)] : own;
	}

	#readFast(peer: PeerId, round: number, body: Uint8Array): Deed[] {
		const message = decodeFastMessage(body);
		if (message.kind === "input" || message.kind === "slice")
			return [{ round, kind: "input", session: FAST }];
		if (message.kind !== "seeds" || message.seeds.length + message.shares.length === 0) return [];

		const own = this.#ownSeeds.get(`${peer} ${round}`);
		const isOwn =
			message.shares.length === 0 && message.seeds.every(({ seed }) => own && equalBytes(seed, own));
		return [isOwn ? { round, kind: "ownSeed" } : { round, kind: "share", session: FAST }];
	}

	/** Keys are compared across all rounds and restarts. One may recur with the other sign, to come off a masked input. */
	#readMasking({ id, task: { peer, task } }: Work<OwnedTask<TrainingTask>>): Deed[] {
		if (task.kind !== "aggregate" || task.task.kind !== "mask") return [];
		const { add, subtract, values, offset = 0 } = task.task;
		const uses = (sign: number) => [
			...add.map((key) => `${peer} ${offset} ${sign} ${toHex(key)}`),
			...subtract.map((key) => `${peer} ${offset} ${-sign} ${toHex(key)}`),
		];

		const removed = uses(-1).flatMap((use) => this.#masks.get(use) ?? []);
		const isRepeat =
			uses(1).some((use) => this.#masks.has(use)) || (values instanceof Uint32Array && removed.length > 0);
		const sizedFor = this.#reduced.get(values.buffer) ?? removed[0] ?? 0;
		for (const use of uses(1)) this.#masks.set(use, sizedFor);

		const [, numeral, name] = id.split("/");
		const round = Number.parseInt(numeral ?? "", 10);
		const session = name === "fast" ? FAST : full(Number(name));
		if (session === FAST) this.sessionSizes.set(round, add.length + subtract.length);
		// Further slices belong to the first one's action.
		return offset === 0 || isRepeat ? [{ round, kind: "mask", session, sizedFor, isRepeat }] : [];
	}
}

function readSession(round: number, session: number, body: Uint8Array): Deed[] {
	const message = decodeMessage(body);
	if (message.kind === "input") return [{ round, kind: "input", session }];
	if (!REVEALING.includes(message.kind)) return [];

	const named = message.kind === "reveal" ? message.reveal : message;
	return [
		{
			round,
			kind: "share",
			session,
			proposal: "proposalHash" in named ? toHex(named.proposalHash) : undefined,
		},
	];
}
