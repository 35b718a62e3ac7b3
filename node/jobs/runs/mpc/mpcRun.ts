/**
 * Runs a multi-party computation on this node, under secret sharing, garbled circuits or homomorphic
 * encryption.
 */

import { hashFields, sha256 } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import type { JsonObject } from "#node/api/common.ts";
import type { RecordKind } from "#node/api/restoreRules.ts";
import type { PersistedStep } from "#protocols/contract.ts";
import { charterHash } from "#protocols/federation/index.ts";
import {
	bytesNeeded,
	decodeMpcMessage,
	encodeMpcMessage,
	MpcJob,
	type MpcMessage,
	type MpcOutput,
	type MpcTask,
	type MpcTaskResult,
	type StoredStage,
	standingIn,
} from "#protocols/mpc/index.ts";
import type { Wait } from "#protocols/wait.ts";
import type { LocalWork } from "../../tasks/localWork.ts";
import { ChannelRun } from "../channelRun.ts";
import { released, reportOutput, restored } from "../computationEvents.ts";
import { JobChannel } from "../jobChannel.ts";
import {
	channelOf,
	checkReach,
	type OutOfReach,
	type RunKind,
	type RunSurroundings,
	type RunView,
	type StartedJob,
	storedFor,
} from "../run.ts";
import { MpcWork, ownShares } from "./mpcWork.ts";
import type { ComputingSetting } from "./partyWorker.ts";

/** The technique-specific part of a run. */
export interface Computation {
	/** The parties in index order, computing parties first. */
	readonly parties: readonly PeerId[];
	/** The parties that learn the result. */
	readonly recipients: readonly PeerId[];
	readonly setting: ComputingSetting;
	/**
	 * Builds the readable result.
	 * @param learned the revealed output of each stage
	 */
	result(learned: readonly Uint8Array[]): object;
	/** Describes a stage's session for auditors. */
	session(stage: number): { readonly type: string; readonly parameters: object };
}

/**
 * @param name the name of the run kind
 * @param computationOf throws AlthingError if a required participant is missing
 */
export function computationRuns(
	name: RecordKind,
	site: LocalWork,
	computationOf: (job: StartedJob, self: PeerId) => Computation,
): RunKind {
	const work = new MpcWork(site);
	return {
		name,
		open: (job, node) => MpcRun.open(name, job, node, work, computationOf(job, node.self.peer)),
		recover: (jobId, records, { participants }) => work.recover(jobId, records, participants),
		forget: (jobId) => work.forget(jobId),
	};
}

class MpcRun extends ChannelRun {
	readonly #work: MpcWork;
	readonly #computation: Computation;
	readonly #machine: MpcJob;
	protected readonly channel: JobChannel<MpcMessage, MpcTask, MpcTaskResult, MpcOutput, PersistedStep>;

	/** @throws AlthingError `mpc.bad_record`, `mpc.lost_state` */
	static async open(
		name: RecordKind,
		job: StartedJob,
		node: RunSurroundings,
		work: MpcWork,
		computation: Computation,
	): Promise<MpcRun> {
		// A crash may have come between a stage and its records. This cannot wait for `start`, because a run receives
		// messages from then on, and its machine must have started before the first.
		const last = standingIn(job.records).complete.at(-1);
		if (last !== undefined) await node.onEvent(restored(roundOf(last), computation.session(last.stage).type));

		const stored = await storedFor(bytesNeeded(job.records), node);
		return new MpcRun(name, job, node, work, computation, stored);
	}

	private constructor(
		name: RecordKind,
		job: StartedJob,
		node: RunSurroundings,
		work: MpcWork,
		computation: Computation,
		stored: ReadonlyMap<string, Uint8Array>,
	) {
		super(job, node);
		const { self, charter } = node;
		const { jobId, seed, plan } = job;
		const { parties, recipients, setting } = computation;
		this.#work = work;
		this.#computation = computation;
		this.#machine = new MpcJob({
			self: self.peer,
			federationId: job.federationId,
			jobId,
			planHash: hashFields("althing/mpc-parties/1", plan.hash, charterHash(charter), seed, ...parties),
			parties,
			computing: setting.parties,
			stages: plan.rounds,
			recipients,
			phaseTimeoutMs: job.spec.aggregation.phaseTimeoutMs,
			random: randomBytes,
			writeAheads: job.records,
			stored,
		});
		this.channel = new JobChannel(this.#machine, node, {
			name: channelOf({ name }, jobId),
			encode: encodeMpcMessage,
			decode: decodeMpcMessage,
			execute: (task) => work.execute(job, setting, task, (hash) => ownShares(hash, node)),
			onOutput: (output) => this.#onOutput(output),
		});
	}

	get round(): number {
		return this.#machine.round;
	}

	/** Every participant is needed, because none holds another's shares. */
	outOfReach(): OutOfReach | undefined {
		return this.#machine.done ? undefined : checkReach(this.job.participants, this.node);
	}

	wait(): Wait {
		return { step: "computation", awaited: this.#machine.missing };
	}

	/** Returns the result once all stages have been revealed to this organization. */
	override view(): RunView {
		const { learned } = this.#machine;
		if (learned.size < this.job.plan.rounds) return {};
		// After a restart or a lost message, a stage may be opened later than the next one.
		const byStage = Array.from({ length: learned.size }, (_, stage) => learned.get(stage) as Uint8Array);
		const answer = this.#computation.result(byStage);
		return { answer: JSON.parse(JSON.stringify(answer)) as JsonObject };
	}

	override async stop(): Promise<void> {
		await this.channel.stop();
		await this.#work.forget(this.job.jobId);
	}

	async #onOutput(output: MpcOutput): Promise<void> {
		switch (output.kind) {
			case "stage":
				await this.#onStage(output);
				return;
			case "again": {
				const { because: peer, stage: round, isAfterInputs } = output;
				await this.node.onEvent({ kind: "restarted", peer, round, isAfterInputs });
				return;
			}
			case "opened":
				return;
			case "done":
				// Later requests are answered from stored results.
				await this.#work.forget(this.job.jobId);
				await this.node.onEvent({ kind: "done" });
				return;
			default:
				await reportOutput(output, this.node, "computation");
		}
	}

	async #onStage({ stage, attempt, common }: Extract<MpcOutput, { kind: "stage" }>): Promise<void> {
		const { jobId, participants, plan } = this.job;
		const charges = await this.#work.settle(jobId, { stage, attempt }, participants);
		const event = released(plan, charges, {
			...roundOf({ stage, common }),
			attempt: attempt ?? 0,
			survivors: participants,
			usage: this.channel.usage(),
			session: this.#computation.session(stage),
		});
		await this.node.onEvent(event);
	}
}

function roundOf({ stage, common }: Pick<StoredStage, "stage" | "common">) {
	return { round: stage, stateHash: common, resultHash: sha256(common) };
}
