/**
 * Opens and stops a job's run, which can be reopened from the journal at any time. At most one run is open, and a new one
 * opens only after the records of the previous one are durable. Stopping cancels a run that is still opening.
 */

import { codeOf } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { JobAgreement, JobProposal, JobStart } from "#protocols/agreement/index.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import type { Packet } from "../../network/port.ts";
import { listBystanders } from "../admission/recipient.ts";
import { channelOf, type OutOfReach, type RoundModel, type Run, type RunSurroundings } from "../runs/run.ts";
import { RecipientRun } from "../runs/training/recipientRun.ts";
import { EarlyMessages } from "./earlyMessages.ts";
import type { Generations } from "./generations.ts";
import { checkKeyHolders } from "./startBeacons.ts";
import type { JobSurroundings } from "./surroundings.ts";

interface HostedJob {
	readonly jobId: string;
	readonly proposal: JobProposal;
	readonly spec: ResolvedSpecification;
	readonly agreement: JobAgreement;
	readonly isRecipient: boolean;
	abort(reason: string): void;
}

interface RunHooks {
	/** Returns what a new run gets of the node. */
	readonly connect: () => RunSurroundings;
	readonly onOpened: () => void;
	/** Delivers a message that arrived before the run was open. */
	readonly deliver: (run: Run, from: PeerId, packet: Packet, channel: string) => void;
	readonly onUncleanStop: (error: unknown) => void;
}

export class RunHost<Job extends HostedJob> {
	readonly #job: Job;
	readonly #around: JobSurroundings<Job>;
	readonly #generations: Generations;
	readonly #hooks: RunHooks;
	readonly early = new EarlyMessages();
	#run: Run | undefined;
	/** Withdraws the network's permission for participants to send the run's large payloads. */
	#disallowPayloads: (() => void) | undefined;
	/** Resolves when the write-ahead records of all earlier runs are durable. */
	#stopped: Promise<unknown> = Promise.resolve();
	/**
	 * Incremented whenever a run starts or stops. Opening a run takes several asynchronous steps, and it is
	 * abandoned if this number changes in between.
	 */
	#turn = 0;
	/** Set while a run that is opening waits for the start's beacon from the threshold key. */
	#drawing: { readonly turn: number; readonly sinceMs: number } | undefined;
	/** When a member last connected, on the monotonic clock. */
	#linkedMs = -Infinity;
	/**
	 * The run's write-ahead records, if they were read at startup. They are dropped once a run has opened,
	 * because it appends more.
	 */
	#records: readonly Uint8Array[] | undefined;
	#uncertified: RoundModel | undefined;

	constructor(
		job: Job,
		around: JobSurroundings<Job>,
		stored: { readonly generations: Generations; readonly records: readonly Uint8Array[] | undefined },
		hooks: RunHooks,
	) {
		this.#job = job;
		this.#around = around;
		this.#generations = stored.generations;
		this.#records = stored.records;
		this.#hooks = hooks;
	}

	get run(): Run | undefined {
		return this.#run;
	}

	/** The model that the last run had computed when it stopped, if that round was not certified. */
	get uncertifiedModel(): RoundModel | undefined {
		return this.#uncertified;
	}

	noteConnection(): void {
		this.#linkedMs = this.#around.nowMs();
	}

	/** Returns why no round can complete with the current connections, if none can. */
	outOfReach(): OutOfReach | undefined {
		if (this.#drawing?.turn !== this.#turn) return this.#run?.outOfReach?.();
		const nowMs = this.#around.nowMs();
		return checkKeyHolders(this.#around, {
			elapsedMs: nowMs - this.#drawing.sinceMs,
			linkedForMs: nowMs - this.#linkedMs,
			members: this.#around.currentCharter().members.map(({ peer }) => peer),
			bystanders: listBystanders(this.#job.spec, this.#around.charter),
		});
	}

	async begin(): Promise<void> {
		const turn = ++this.#turn;
		try {
			await this.#openRun(turn);
		} catch (error) {
			// Stopping the job or the node interrupts a run that is opening. That is not a job failure.
			if (this.#turn !== turn) return;
			// These errors are permanent, because the job's selection of rows cannot grow. With a fixed set, the
			// others would wait for this organization forever, so it aborts the job.
			const isForGood = codeOf(error) === "policy.few_records" || codeOf(error) === "study.other_records";
			if (!isForGood || !traitsOf(this.#job.spec).fixedSet) throw error;
			this.#job.abort((error as Error).message);
		}
	}

	async #openRun(turn: number): Promise<void> {
		const { recordsOf, startingParameters, runs } = this.#around;
		const job = this.#job;
		const { first, later } = await this.#generations.planAll();
		const { start } = first;
		await this.#stopped;
		const removed = await this.#around.removedRun();
		// If the job was aborted or refused in the meantime, it must stop here, before any record is read.
		if (this.#turn !== turn) return;
		if (removed !== undefined) {
			this.#run = removed;
			this.#hooks.onOpened();
			this.#records = undefined;
			return;
		}
		if (!this.#around.isOver(job) && !job.isRecipient) {
			await this.#around.onEvent(job, { kind: "takenUp" });
			if (this.#turn !== turn) return;
			await this.#around.requireRecords(job);
		}

		const kind = runs.of(job.spec);
		const { submitter, federationId } = job.proposal;
		const loadBeginning = async () => ({
			seed: await this.#drawSeed(start, turn),
			startingParameters: await startingParameters(job),
		});
		const beginning = job.isRecipient ? undefined : await loadBeginning();
		const channel = channelOf(kind, job.jobId);
		const started = {
			jobId: job.jobId,
			federationId,
			spec: job.spec,
			submitter,
			isOfOldRelease: job.agreement.startedByOldRelease,
			minimumRecords: this.#around.charter.rules.dataRequirements.minimumRecords,
			...first,
			later,
			beaconKey: start.beaconKey,
			records: this.#records ?? (await recordsOf(channel)),
		};
		if (this.#turn !== turn) return;

		const node = this.#hooks.connect();
		const run = await (beginning === undefined
			? RecipientRun.open({ ...started, loadBeginning }, node, channel)
			: kind.open({ ...started, ...beginning }, node));
		// The job was stopped, and perhaps resumed, in the meantime.
		if (this.#turn !== turn) return;
		this.#run = run;
		this.#disallowPayloads = this.#around.network.allowPayloads?.(channel, (peer) =>
			this.#generations.findPayloadLimit(peer),
		);
		this.#hooks.onOpened();
		this.#records = undefined;
		await run.start();
		for (const [from, packet, arrivedOn] of this.early.close())
			this.#hooks.deliver(run, from, packet, arrivedOn);
		await this.admitJoined();
	}

	async #drawSeed(start: JobStart, turn: number): Promise<Uint8Array> {
		if (start.beaconKey !== undefined && this.#turn === turn)
			this.#drawing = { turn, sinceMs: this.#around.nowMs() };
		try {
			return await this.#around.startBeacon(start);
		} finally {
			if (this.#drawing?.turn === turn) this.#drawing = undefined;
		}
	}

	admitJoined(): Promise<void> {
		return this.#generations.admitJoined(() => this.#run);
	}

	/** Never rejects. */
	async stop(): Promise<void> {
		this.#turn++;
		this.early.close();
		const run = this.#run;
		this.#run = undefined;
		this.#disallowPayloads?.();
		this.#stopped = Promise.all([this.#stopped, this.#stopRun(run)]);
		await this.#stopped;
	}

	async #stopRun(run: Run | undefined): Promise<void> {
		try {
			await run?.stop();
			if (run !== undefined) this.#uncertified = run.uncertifiedModel?.();
		} catch (error) {
			this.#hooks.onUncleanStop(error);
		}
	}
}
