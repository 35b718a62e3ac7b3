/**
 * The behavior that the hub and the spokes share: tracking tasks, detecting silent parties and ending the
 * session.
 */
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { HASH_BYTES } from "#crypto/psi/keyHash.ts";
import type { Machine, PersistedStep } from "../../contract.ts";
import { EffectCollector } from "../../effects.ts";
import { isOfProtocol } from "../failures.ts";
import { CHUNK_KEYS } from "../messages.ts";
import type { Learned } from "../writeAhead.ts";
import type {
	Collector,
	ManyOptions,
	ManyOutput,
	ManyTask,
	ManyTaskResult,
	Queried,
	Step,
} from "./contract.ts";
import type { KeyWork } from "./keyWork.ts";
import { MAX_REASON_LENGTH, type SideMessage } from "./messages.ts";
import { encodeWriteAhead, type Standing, standingIn } from "./writeAhead.ts";

/** The interval between repeated requests for missing data. */
const TICK_MS = 1000;
/** The number of tasks that may fail locally, for example for lack of memory, before this node gives up. */
const MAX_OWN_FAILURES = 3;
/** The error codes whose reasons are sent to the other parties although no party is blamed. */
const PUBLIC_CODES: ReadonlySet<string> = new Set([
	"psi.too_few_common",
	"psi.too_many_questions",
	"psi.bad_keys",
]);

interface UnderWay {
	readonly task: ManyTask;
	readonly use: (out: Collector, result: ManyTaskResult) => void;
	/** The party whose data the task processes, and which is blamed if it fails. */
	readonly from: PeerId | undefined;
}

export abstract class Side
	implements Machine<SideMessage, ManyTask, ManyTaskResult, ManyOutput, PersistedStep>
{
	protected readonly options: ManyOptions;
	protected readonly standing: Standing;
	/** The hashes of this party's keys, once they are computed. */
	protected hashes: Uint8Array | undefined;
	#learned: Learned | undefined;
	#isDone: boolean;
	/** Counts sessions, so that leftover work from earlier ones can be dropped. */
	#serial = 0;
	readonly #tasks = new Map<string, UnderWay>();
	#ownFailures = 0;
	#startedMs = 0;
	readonly #heardMs = new Map<PeerId, number>();
	#isWaiting = false;
	#end: Extract<SideMessage, { kind: "end" }> | undefined;

	/** @throws AlthingError `psi.bad_record` */
	constructor(options: ManyOptions) {
		this.options = options;
		this.standing = standingIn(options.writeAheads);
		this.#learned = this.standing.learned;
		this.#isDone = this.standing.isOver;
	}

	/** Whether this party has its result. */
	get done(): boolean {
		return this.#isDone;
	}

	get learned(): Learned | undefined {
		return this.#learned;
	}

	/** The parties that this side exchanges messages with. */
	protected abstract readonly peers: readonly PeerId[];
	/** Starts, or resumes from the stored state. */
	protected abstract open(out: Collector): void;
	protected abstract heed(out: Collector, from: PeerId, message: SideMessage, nowMs: number): void;
	/**
	 * Resends messages that may have been lost.
	 * @param silent the parties not heard from since the last tick
	 */
	protected abstract repeat(out: Collector, silent: ReadonlySet<PeerId>): void;
	/**
	 * Returns the parties that block progress.
	 * @param silent the parties that have exceeded the phase timeout
	 */
	protected abstract missing(silent: ReadonlySet<PeerId>): readonly PeerId[];

	start(nowMs: number): Step {
		const out: Collector = new EffectCollector();
		this.#startedMs = nowMs;
		if (this.#isDone) out.output({ kind: "done" });
		else {
			this.open(out);
			out.timer("tick", TICK_MS);
		}
		return out.effects();
	}

	connectivity(peer: PeerId, connected: boolean, _nowMs: number): Step {
		const out: Collector = new EffectCollector();
		if (connected && this.peers.includes(peer) && !this.#isDone && this.#end === undefined)
			this.repeat(out, new Set([peer]));
		return out.effects();
	}

	receive(from: PeerId, message: SideMessage, nowMs: number): Step {
		const out: Collector = new EffectCollector();
		if (!this.peers.includes(from)) {
			const what = `${from} is not a counterpart of this organization in the set intersection of job ${this.options.jobId}`;
			out.fault({ peer: from, code: "psi.stranger", message: what, proof: false });
			return out.effects();
		}
		this.#heardMs.set(from, nowMs);
		if (this.#end !== undefined) {
			if (message.kind !== "end") out.send(from, this.#end);
		} else if (message.kind === "end") this.endBy(out, from, message.code, message.reason);
		else this.heed(out, from, message, nowMs);
		return out.effects();
	}

	expired(_timerId: string, nowMs: number): Step {
		const out: Collector = new EffectCollector();
		if (this.#isDone || this.#end !== undefined) return {};
		this.repeat(out, this.#silentFor(TICK_MS, nowMs));
		const missing = this.missing(this.#silentFor(this.options.phaseTimeoutMs, nowMs));
		if (missing.length > 0 && !this.#isWaiting) out.output({ kind: "waits", missing });
		if (missing.length === 0 && this.#isWaiting) out.output({ kind: "continues" });
		this.#isWaiting = missing.length > 0;
		out.timer("tick", TICK_MS);
		return out.effects();
	}

	completed(workId: string, result: ManyTaskResult | Error, _nowMs: number): Step {
		const out: Collector = new EffectCollector();
		const underWay = this.#tasks.get(workId);
		if (underWay === undefined || this.#end !== undefined) return {};
		const { task, use, from } = underWay;
		if (result instanceof Error) {
			const isOwn = result instanceof AlthingError && result.code.startsWith("workers.");
			if (isOwn && ++this.#ownFailures <= MAX_OWN_FAILURES) out.work(workId, task);
			else this.giveUp(out, result, isOfProtocol(result) ? from : undefined);
			return out.effects();
		}
		this.#tasks.delete(workId);
		use(out, result);
		return out.effects();
	}

	/** Drops the tasks of the previous session. */
	protected beginAnew(out: Collector): void {
		if (this.#serial++ > 0) out.output({ kind: "again" });
		for (const id of this.#tasks.keys()) if (id !== "hash") this.#tasks.delete(id);
	}

	/** Whether a computation of this session is running. */
	protected isComputing(id: string): boolean {
		return this.#tasks.has(`${this.#serial}/${id}`);
	}

	/** @param from the party whose bytes the task processes */
	protected compute(
		out: Collector,
		id: string,
		work: KeyWork,
		then: (out: Collector, bytes: Uint8Array) => void,
		from?: PeerId,
		queried?: Queried,
	): void {
		this.#work(out, `${this.#serial}/${id}`, {
			task: { kind: "compute", work, queried },
			use: (next, result) => {
				if (result.kind === "computed") then(next, result.bytes);
			},
			from,
		});
	}

	/** Returns the maximum list length accepted from an organization. */
	protected maximumKeysOf(peer: PeerId): number {
		const { recipients, maximumKeys, maximumKeysQueried = maximumKeys } = this.options;
		return recipients.includes(peer) ? maximumKeysQueried : maximumKeys;
	}

	/** Calls `then` once this party's keys are hashed. */
	protected withHashes(out: Collector, then: (out: Collector) => void): void {
		if (this.hashes !== undefined) {
			then(out);
			return;
		}
		const isHashing = this.#tasks.has("hash");
		this.#tasks.set("hash", {
			task: { kind: "hash" },
			use: (next, result) => {
				if (result.kind !== "hashed") return;
				this.hashes = result.hashes;
				then(next);
			},
			from: undefined,
		});
		if (!isHashing) out.work("hash", { kind: "hash" });
	}

	/** Returns the hashes of one chunk of this party's keys. */
	protected chunk(chunk: number): Uint8Array {
		const hashes = this.hashes as Uint8Array;
		return hashes.slice(chunk * CHUNK_KEYS * HASH_BYTES, (chunk + 1) * CHUNK_KEYS * HASH_BYTES);
	}

	protected get chunks(): number {
		return Math.ceil((this.hashes as Uint8Array).length / (CHUNK_KEYS * HASH_BYTES));
	}

	/** Stores the result before reporting that this party is done. */
	protected list(out: Collector, common: Uint8Array): void {
		this.#work(out, "list", {
			task: { kind: "list", common },
			use: (next, result) => {
				// Each party checks the minimum itself, since the hub can put anything on its list.
				if (result.kind !== "listed" || !this.requireEnough(next, result.learned.matches)) return;
				this.#learned = result.learned;
				next.persist({ record: encodeWriteAhead({ kind: "learned", learned: result.learned }) });
				this.finish(next);
			},
			from: undefined,
		});
	}

	/** @returns false if the intersection is smaller than the job requires, which ends the comparison */
	protected requireEnough(out: Collector, commonKeys: number): boolean {
		const { fewest } = this.options;
		if (commonKeys >= fewest) return true;
		const reason = `The organizations have fewer than ${fewest} records in common.`;
		this.giveUp(out, new AlthingError("psi.too_few_common", reason));
		return false;
	}

	protected finish(out: Collector): void {
		this.#isDone = true;
		this.hashes = undefined;
		out.timer("tick", null);
		out.output({ kind: "done" });
	}

	/**
	 * Ends the session with an error.
	 * @param by the party at fault, if any
	 */
	protected giveUp(out: Collector, error: Error, by?: PeerId): void {
		const code = error instanceof AlthingError ? error.code : "psi.failed";
		const { message } = error;
		if (by !== undefined) out.fault({ peer: by, code, message, proof: false });
		// The details of a local failure may describe local records, so they are not sent.
		const isPublic = by !== undefined || PUBLIC_CODES.has(code);
		const reason = isPublic ? message : "a local error stopped the job at that node";
		this.#tellEnd(out, { kind: "end", code: code.slice(0, 100), reason: reason.slice(0, MAX_REASON_LENGTH) });
		this.#stop(out, this.options.self.peer, code, message);
	}

	protected endBy(out: Collector, by: PeerId, code: string, reason: string): void {
		if (this.#isDone) return;
		// Name the source, or the others would mistake a forwarded reason for the hub's own finding.
		const forwarded = `${by} reports: ${reason}`.slice(0, MAX_REASON_LENGTH);
		this.#tellEnd(out, { kind: "end", code, reason: forwarded }, by);
		this.#stop(out, by, code, reason);
	}

	#tellEnd(out: Collector, end: Extract<SideMessage, { kind: "end" }>, except?: PeerId): void {
		this.#end = end;
		out.sendAll(
			this.peers.filter((peer) => peer !== except),
			end,
		);
	}

	#stop(out: Collector, by: PeerId, code: string, reason: string): void {
		this.#tasks.clear();
		out.timer("tick", null);
		out.output({ kind: "ended", by, code, reason });
	}

	/** Starts a task, unless it is already running. */
	#work(out: Collector, id: string, underWay: UnderWay): void {
		if (this.#tasks.has(id)) return;
		this.#tasks.set(id, underWay);
		out.work(id, underWay.task);
	}

	#silentFor(durationMs: number, nowMs: number): ReadonlySet<PeerId> {
		const isSilent = (peer: PeerId) => nowMs - (this.#heardMs.get(peer) ?? this.#startedMs) >= durationMs;
		return new Set(this.peers.filter(isSilent));
	}
}
