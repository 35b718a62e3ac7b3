/**
 * Wraps a run on vertically partitioned data. Private set intersection (PSI) first aligns the organizations'
 * records. The resulting order is stored before the run starts and never changes.
 */

import { AlthingError } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { defineRecordKind } from "#node/api/restoreRules.ts";
import type { Packet } from "#node/network/port.ts";
import type { Learned, ManyOutput } from "#protocols/psi/many/index.ts";
import type { Wait } from "#protocols/wait.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import { type AnswerWarning, withWarnings } from "#src/jobs/results/answerWarnings.ts";
import type { Alignment } from "#src/jobs/traits.ts";
import { withDrawnRows } from "#src/techniques/psi/keyedRecords.ts";
import type { KeyRecords } from "#src/techniques/psi/keyRecords.ts";
import { MAX_COMPARED } from "#src/techniques/psi/organizations.ts";
import type { LocalWork } from "../../tasks/localWork.ts";
import { reportOutput } from "../computationEvents.ts";
import {
	channelOf,
	checkReach,
	type Generation,
	type OutOfReach,
	type Run,
	type RunKind,
	type RunSurroundings,
	type RunView,
	type StartedJob,
} from "../run.ts";
import { CommonKeys, type Comparison } from "./commonKeys.ts";

/** The prefix of the alignment's channel and journal records. */
export const ALIGNMENT = { name: defineRecordKind("alignment", "discard") };

/** Wraps a run kind so that records are aligned first, if the job's technique requires it. */
export function aligned(kind: RunKind, site: LocalWork): RunKind {
	return {
		...kind,
		lacks(gone, job) {
			const { alignment, bringsRecords } = traitsOf(job.spec);
			// No other organization has their columns.
			const holders = alignment === undefined ? [] : gone.filter((peer) => bringsRecords?.(peer) ?? true);
			return holders.length > 0 ? holders : (kind.lacks?.(gone, job) ?? gone);
		},
		async open(job, node) {
			const { alignment, bringsRecords } = traitsOf(job.spec);
			const isParty = bringsRecords?.(node.self.peer) ?? true;
			if (alignment === undefined || !isParty) return kind.open(job, node);
			return AlignedRun.open(job, node, site, kind, alignment);
		},
	};
}

/**
 * Warns if an MPC program uses only a sample of the intersection. Only parties with records know its size.
 */
function sampled({ spec }: StartedJob, matches = 0): AnswerWarning | false {
	if (!traitsOf(spec).samplesAligned) return false;
	const { records = matches } = spec.data as { readonly records?: number };
	return (
		matches > records && {
			code: "job.records_sampled",
			message: `The result uses a random sample of ${records} of the ${matches} records in the intersection. Raise data.records to use more of them.`,
		}
	);
}

/** Maps this organization's keys to its records until the aligned order is stored. */
class AlignedRecords {
	readonly #job: StartedJob;
	readonly #site: LocalWork;
	readonly #alignment: Alignment;
	/** Computed once, because the hashes are shuffled and records are looked up by that order. */
	#records: Promise<KeyRecords> | undefined;
	#personStarts: Uint32Array | undefined;

	constructor(job: StartedJob, site: LocalWork, alignment: Alignment) {
		this.#job = job;
		this.#site = site;
		this.#alignment = alignment;
	}

	async hash(): Promise<Uint8Array> {
		return (await this.#hashed()).hashes;
	}

	async order(common: Uint8Array): Promise<Learned> {
		const records = await this.#hashed();
		const order = await this.#site.onKeys(this.#job, "commonOrder", common, records);
		// The drawn rows are stored with the order, so every round and restart uses the same ones.
		const drawn = withDrawnRows(order, { personStarts: this.#personStarts });
		await this.#site.siteStates.align(this.#job.jobId, drawn);
		this.#records = undefined;
		const unreadable = records.placeOf.filter((place) => place < 0).length;
		return { matches: order.rows.length, records: order.rows.length, unreadable };
	}

	#hashed(): Promise<KeyRecords> {
		this.#records ??= this.#hash();
		// The next task tries again.
		this.#records.catch(() => {
			this.#records = undefined;
		});
		return this.#records;
	}

	async #hash(): Promise<KeyRecords> {
		const context = hashFields("althing/psi-context/1", this.#job.jobId);
		const { keys, personStarts } = await this.#site.keys(this.#job);
		this.#personStarts = personStarts;
		return this.#site.onKeys(
			this.#job,
			"keyRecords",
			keys,
			this.#alignment.keys,
			context,
			this.#site.publicRecords(this.#job),
		);
	}
}

class AlignedRun implements Run {
	readonly #job: StartedJob;
	readonly #node: RunSurroundings;
	readonly #site: LocalWork;
	readonly #kind: RunKind;
	/** Absent for a job started by release 0.1, where all parties had the same keys and sorted by them. */
	#comparison: CommonKeys | undefined;
	#run: Run | undefined;
	#isStopped = false;

	static async open(
		job: StartedJob,
		node: RunSurroundings,
		site: LocalWork,
		kind: RunKind,
		alignment: Alignment,
	): Promise<AlignedRun> {
		const run = new AlignedRun(job, node, site, kind);
		await run.#open(alignment);
		return run;
	}

	private constructor(job: StartedJob, node: RunSurroundings, site: LocalWork, kind: RunKind) {
		this.#job = job;
		this.#node = node;
		this.#site = site;
		this.#kind = kind;
	}

	async #open(alignment: Alignment): Promise<void> {
		if (!this.#job.isOfOldRelease) this.#comparison = await this.#compare(alignment);
		if (this.#comparison?.done === false) return;
		this.#run = await this.#kind.open(this.#job, this.#node);
	}

	/** @throws AlthingError `job.invalid` for too many organizations */
	async #compare(alignment: Alignment): Promise<CommonKeys> {
		const { jobId, participants, spec, submitter } = this.#job;
		const brings = participants.filter((peer) => traitsOf(spec).bringsRecords?.(peer) ?? true);
		if (brings.length < 2 || brings.length > MAX_COMPARED)
			throw new AlthingError(
				"job.invalid",
				`Record alignment supports 2 to ${MAX_COMPARED} organizations, but this job has ${brings.length}.`,
			);
		// The submitter goes first, because the first party does most of the work.
		const parties = [...brings].sort((a, b) => Number(b === submitter) - Number(a === submitter));
		const name = channelOf(ALIGNMENT, jobId);
		const records = new AlignedRecords(this.#job, this.#site, alignment);
		const comparison: Comparison = {
			...alignment,
			name,
			parties,
			recipients: parties,
			hash: () => records.hash(),
			list: (common) => records.order(common),
			onOutput: (output) => this.#onOutput(output),
		};
		return CommonKeys.open(this.#job, this.#node, this.#site, comparison, await this.#node.recordsOf(name));
	}

	get round(): number {
		return this.#run?.round ?? 0;
	}

	get generation(): number {
		return this.#run?.generation ?? 0;
	}

	async start(): Promise<void> {
		this.#comparison?.start();
		await this.#run?.start();
	}

	admit(generation: Generation): void {
		this.#run?.admit?.(generation);
	}

	receive(from: PeerId, packet: Packet, channel: string): boolean {
		if (channel === channelOf(ALIGNMENT, this.#job.jobId))
			return this.#comparison?.receive(from, packet) ?? true;
		// Others may be ahead. Dropping their message is safe, because a starting run asks all peers to resend.
		return this.#run?.receive(from, packet, channel) ?? true;
	}

	connectivity(peer: PeerId, connected: boolean): void {
		this.#comparison?.connectivity(peer, connected);
		this.#run?.connectivity(peer, connected);
	}

	isDecided(round: number): boolean {
		return this.#run?.isDecided?.(round) ?? false;
	}

	catchUpToRound(from: PeerId, round: number): void {
		this.#run?.catchUpToRound?.(from, round);
	}

	outOfReach(): OutOfReach | undefined {
		if (this.#comparison?.done === false) return checkReach(this.#comparison.parties, this.#node);
		return this.#run?.outOfReach?.();
	}

	get roundInFlight(): number {
		return this.#run?.roundInFlight ?? this.round;
	}

	get awaitsAgreement(): boolean {
		return this.#comparison?.meter.isHalted === true || (this.#run?.awaitsAgreement ?? false);
	}

	agree(): boolean {
		return this.#comparison?.meter.agree() === true || (this.#run?.agree?.() ?? false);
	}

	async finish(): Promise<boolean> {
		return (await this.#run?.finish?.()) ?? false;
	}

	held(hash: string): Uint8Array | undefined {
		return this.#run?.held?.(hash);
	}

	wait(): Wait | undefined {
		return this.#run?.wait?.();
	}

	view(): RunView {
		const view: RunView = { ...this.#comparison?.meter.view(), ...this.#run?.view() };
		if (view.answer === undefined) return view;
		const warning = sampled(this.#job, this.#comparison?.learned?.matches);
		return { ...view, answer: withWarnings(view.answer, [warning]) };
	}

	async stop(): Promise<void> {
		this.#isStopped = true;
		await Promise.all([this.#comparison?.stop(), this.#run?.stop()]);
	}

	async #onOutput(output: ManyOutput): Promise<void> {
		if (output.kind !== "done") await reportOutput(output, this.#node, "record alignment");
		else if (this.#run === undefined) await this.#begin();
	}

	/** Starts the wrapped run once the order is stored. */
	async #begin(): Promise<void> {
		const { log, onEvent } = this.#node;
		const { matches, unreadable } = this.#comparison?.learned ?? {};
		log.info({ records: matches, unreadable }, "records aligned");
		await onEvent({ kind: "continues" });
		const data = { message: `the intersection has ${matches} records`, records: matches };
		await onEvent({ kind: "told", event: { type: "job.aligned", data } });

		const run = await this.#kind.open(this.#job, this.#node);
		if (this.#isStopped) return;
		this.#run = run;
		await run.start();
	}
}
