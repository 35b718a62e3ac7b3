/**
 * Tracks the organization's trainer processes: validates attachments, and starts the processes that the node
 * manages.
 */
import { join } from "node:path";
import { z } from "zod";
import { toHex } from "../../crypto/encoding/cbor.ts";
import { AlthingError } from "../../crypto/error.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import {
	type Model,
	parameterCount,
	parametersHash,
	parseModel,
	tensorsSchema,
} from "../../src/learning/model.ts";
import { metricName } from "../../src/techniques/training/evaluation/namedMetrics.ts";
import { adapterSchema } from "../../src/techniques/training/job/adapterChoice.ts";
import { buffersSchema } from "../../src/techniques/training/job/bufferChoice.ts";
import { learningRateFactors } from "../../src/techniques/training/job/learningRateFactors.ts";
import { TRAINER_LEFT } from "../../src/techniques/training/local/attachedTrainer.ts";
import type { TrainerMessage } from "../../src/techniques/training/local/trainerMessage.ts";
import { isEnd } from "../api/jobs/jobEnds.ts";
import type { JobState } from "../api/jobs/jobs.ts";
import type { Logger } from "../logging/logger.ts";
import { VERSION } from "../version.ts";
import { type ApprovedCode, TRAINERS_FOLDER } from "./approvals.ts";
import { flareAppSchema, flowerAppSchema } from "./apps.ts";
import { type Attached, Attachment, canTakeOver, type Question } from "./attachment.ts";
import { badAttachment, HeldRecords } from "./heldRecords.ts";
import { ProcessStart, type StartedProcess, startMinutesOf, USUAL_START_MS } from "./processStart.ts";
import { TrainerProcess } from "./trainerProcess.ts";
import type { TrainerRequests } from "./trainerRoutes.ts";

/** The version of the protocol between node and SDK. */
const PROTOCOL = 2;

const hashSchema = z.string().regex(/^[0-9a-f]{64}$/);

const attachSchema = z.strictObject({
	protocol: z.literal(
		PROTOCOL,
		`this node runs Althing ${VERSION}; install the package of that version where the trainer runs`,
	),
	layout: tensorsSchema,
	buffers: buffersSchema,
	adapter: adapterSchema,
	needsBuffers: z.boolean().optional(),
	base: hashSchema,
	/** What each digest stands for. */
	unit: z.enum(["record", "person"]).default("record"),
	/** The jobs that the process has worked on. */
	jobs: z.array(z.string()).max(1000).default([]),
	/** Whether it supports per-layer clipping. */
	layers: z.boolean().default(false),
	/** The reason why it does not support per-record clipping. */
	unclipped: z.string().max(2000).optional(),
	learningRateFactors,
	/** The names of the metrics that it defines. */
	metrics: z.array(metricName).max(1000).optional(),
	/** Present for a Flower app, which sends no digests. */
	flower: flowerAppSchema.optional(),
	/** The same for a FLARE script. */
	flare: flareAppSchema.optional(),
	epoch: z.boolean().optional(),
});

export interface RoundOfJob {
	readonly jobId: string;
	readonly round: number;
	readonly participants: number;
}

/** The hashes of a process's initial parameters, for a job with its buffers and for one without. */
export interface Starts {
	readonly start: string;
	readonly startWithoutBuffers: string;
}

/** Why a process that the node starts is not attached. */
export interface Delay {
	/** Present while a process is loading. */
	readonly loadingSince?: Date | undefined;
	/** Why the last one did not attach. */
	readonly failure?: AlthingError | undefined;
}

type AskOfRound = ReturnType<Attachment["beginRound"]>;

export class Attachments implements TrainerRequests {
	readonly #approvals: ApprovedCode;
	readonly #directory: string;
	readonly #log: Pick<Logger, "warn">;
	readonly #onAttached: () => void;
	readonly #attachments = new Map<string, Attachment>();
	readonly #processes = new Map<string, TrainerProcess>();
	readonly #startMinutes: number;
	/** By trainer: the latest process that the node has started, and why none has attached since the last one did. */
	readonly #watched = new Map<string, ProcessStart>();
	readonly #startFailures = new Map<string, AlthingError>();
	readonly #arrivals = new Map<string, PromiseWithResolvers<void>>();
	/** Each process's initial parameters, kept until it works on a job, and their hashes. */
	readonly #parameters = new WeakMap<Attached, Float32Array>();
	readonly #starts = new WeakMap<Attached, Starts>();
	/** For the federation's jobs and for the organization's own: looks up a job's state. */
	readonly #jobStates = new Map<string, (jobId: string) => JobState>();
	#isClosed = false;

	/** @param directory the node's data directory */
	constructor(
		approvals: ApprovedCode,
		directory: string,
		log: Pick<Logger, "warn">,
		onAttached: () => void = () => {},
		startMinutes = startMinutesOf(undefined),
	) {
		this.#startMinutes = startMinutes;
		this.#onAttached = onAttached;
		this.#approvals = approvals;
		this.#directory = directory;
		this.#log = log;
	}

	of(name: string): Attachment {
		return this.#attachments.getOrInsertComputed(name, () => new Attachment(name));
	}

	/** Lets processes learn that one of this scope's jobs has ended. It replaces the scope's earlier lookup. */
	followJobs(scope: string, findState: (jobId: string) => JobState): void {
		this.#jobStates.set(scope, findState);
	}

	/**
	 * Returns the attached process, starting it first if the node manages it.
	 * @param waitMs how long a process that the node does not manage may take to attach
	 * @throws AlthingError `trainer.away`, `trainer.cannot_start`
	 */
	async require(name: string, waitMs = 0): Promise<Attached> {
		this.#approvals.require(name);
		const attachment = this.of(name);
		const starting = attachment.attached === undefined ? this.startProcess(name) : undefined;
		if (starting !== undefined) await this.#untilLoaded(name, await starting);

		const waits = starting === undefined && waitMs > 0;
		const attached = waits ? await attachment.within(waitMs) : attachment.attached;
		if (attached !== undefined) return attached;
		const advice = starting === undefined ? "start it first" : "it has left again";
		throw new AlthingError("trainer.away", `no process is attached for trainer ${name}: ${advice}`, { name });
	}

	async #untilLoaded(name: string, first: ProcessStart): Promise<void> {
		let start: ProcessStart | undefined = first;
		if (first.hasAttached) {
			// That process has failed or has its model, and is about to end. Or it attaches again.
			if (await this.of(name).within(60_000 * this.#startMinutes, first.process.ended)) return;
			this.#approvals.require(name);
			start = this.#isClosed ? undefined : await this.startProcess(name);
		}

		const failure = await start?.outcome;
		this.#approvals.require(name);
		if (failure !== undefined) throw failure;
	}

	/** Starts a trainer's process unless it runs. Returns undefined if the node does not manage it. */
	protected startProcess(name: string): Promise<ProcessStart> | undefined {
		const { start } = this.#approvals.require(name);
		if (start === undefined) return undefined;
		const known = this.#watched.get(name);
		if (known?.isLoading) return Promise.resolve(known);

		const log = join(this.#directory, TRAINERS_FOLDER, `${name}.log`);
		const onLogError = (err: unknown) =>
			this.#log.warn({ err, trainer: name }, "could not rotate a trainer's log");
		const process = this.#processes.getOrInsertComputed(
			name,
			() => new TrainerProcess(start, this.#directory, log, onLogError),
		);
		return process.start().then((started) => this.watch(name, started));
	}

	/** Limits the time that a process may load, and notes what becomes of it. */
	protected watch(name: string, process: StartedProcess): ProcessStart {
		const known = this.#watched.get(name);
		if (known?.process === process) return known;

		const start = new ProcessStart(name, process, this.#startMinutes, () => this.stopProcess(name));
		this.#watched.set(name, start);
		void start.outcome.then((failure) => {
			if (failure !== undefined && this.#watched.get(name) === start) this.#startFailures.set(name, failure);
		});
		return start;
	}

	delayOf(name: string): Delay {
		const start = this.#watched.get(name);
		return {
			loadingSince: start?.isLoading ? start.since : undefined,
			failure: this.#startFailures.get(name),
		};
	}

	/**
	 * Returns the process for a round. A job with several participants waits for an absent one, because the
	 * round may be unable to finish without it. A process that is loading counts as at work, and not as away.
	 * @param onAway called with the cause when the wait starts
	 * @throws AlthingError as {@link require} does for a single-organization job, and `trainer.away` if its process
	 *   loads for long; otherwise `trainer.away` once the job has moved on
	 */
	async forRound(
		name: string,
		{ jobId, round, participants }: RoundOfJob,
		onAway?: (cause: unknown) => void,
	): Promise<Attached> {
		const required = this.require(name);
		if (this.of(name).attached !== undefined) return required;
		if (participants === 1) return this.#briefly(name, required, onAway);

		// Each waiting round holds a model, so its wait ends with the round, however long the process loads.
		const back = this.of(name).forRound(jobId, round);
		const started = required.catch((error: unknown) => {
			if (this.#approvals.get(name) === undefined) throw error;
			this.#log.warn({ err: error, trainer: name, jobId }, "a job is waiting for its trainer on this node");
			onAway?.(error);
			return back;
		});
		return Promise.race([started, back]);
	}

	/** A job of one organization cannot stop during a round, so it waits out a long start between its attempts. */
	async #briefly(
		name: string,
		required: Promise<Attached>,
		onAway?: (cause: unknown) => void,
	): Promise<Attached> {
		const settled = required.catch((error: unknown) => onAway?.(error));
		const attached = await Promise.race([required, this.of(name).within(USUAL_START_MS, settled)]);
		if (attached !== undefined) return attached;
		throw new AlthingError("trainer.away", `the code of trainer ${name} is loading`, { name });
	}

	/** Returns what an error may say in place of text that the process chose. */
	quote(text: string): string {
		return text;
	}

	/** Resolves when a process next attaches, even if one is attached now or the trainer is approved anew. */
	nextAttachment(name: string): Promise<void> {
		const arrival = this.#arrivals.getOrInsertComputed(name, () => Promise.withResolvers<void>());
		return arrival.promise;
	}

	/**
	 * Wraps `ask` so that a round's first request waits for a process. Otherwise, one that left since
	 * {@link forRound} would drop this organization from a round that cannot finish without it.
	 * @param expected the attachment that the round was prepared for
	 * @returns a function that throws as {@link forRound} does, and `trainer.away` if the records or model
	 *   changed
	 */
	patient(name: string, round: RoundOfJob, expected: Attached, ask: AskOfRound): AskOfRound {
		let back: Promise<Attached> | undefined;
		return async (message) => {
			back ??= this.forRound(name, round);
			const first = await back;
			// The process may have been replaced since the round's first request.
			if (canTakeOver(this.of(name).attached ?? first, expected)) return ask(message);
			throw new AlthingError(
				expected.address === undefined ? "trainer.away" : TRAINER_LEFT,
				`trainer ${name} reattached with different records or a different model; restart it with the original ones`,
				{ name },
			);
		};
	}

	/**
	 * Stops a managed process. The next request restarts it.
	 * @param graceMs see {@link TrainerProcess.stop}
	 */
	stopProcess(name: string, graceMs?: number): void {
		this.#processes.get(name)?.stop(graceMs);
	}

	remove(name: string): void {
		this.#attachments.get(name)?.close();
		this.#attachments.delete(name);
		this.stopProcess(name);
		this.#processes.delete(name);
		this.#watched.delete(name);
		this.#startFailures.delete(name);
	}

	close(): void {
		this.#isClosed = true;
		for (const attachment of this.#attachments.values()) attachment.close();
		for (const process of this.#processes.values()) process.stop();
	}

	/**
	 * Returns the attachment and the hashes of its initial parameters, or undefined if no process is attached.
	 */
	brought(name: string): ({ readonly attached: Attached } & Starts) | undefined {
		const attached = this.#attachments.get(name)?.attached;
		return attached === undefined ? undefined : { attached, ...this.#startsOf(attached) };
	}

	/**
	 * Returns a process's initial parameters, followed by its buffers.
	 * @throws AlthingError `trainer.busy` once it works on a job
	 */
	parametersOf(name: string, attached: Attached): Float32Array {
		const parameters = this.#parameters.get(attached);
		if (parameters !== undefined) return parameters;
		const message = `trainer ${name} is working on a job, which tests its clipping before the first private round; restart the trainer to test it manually`;
		throw new AlthingError("trainer.busy", message, { name });
	}

	/** Looks up an attached process's initial parameters by hash, so that a job can start from them. */
	startWith(hash: string): Float32Array | undefined {
		for (const { attached } of this.#attachments.values()) {
			const parameters = attached && this.#parameters.get(attached);
			const start =
				parameters && startingParameters({ attached, parameters, ...this.#startsOf(attached) }, hash);
			if (start !== undefined) return start;
		}
		return undefined;
	}

	/** Drops the initial parameters once a job has its own copy, to avoid holding a large model twice. */
	release(attached: Attached): void {
		this.#startsOf(attached);
		this.#parameters.delete(attached);
	}

	#startsOf(attached: Attached): Starts {
		return this.#starts.getOrInsertComputed(attached, () =>
			hashStarts(attached, this.#parameters.get(attached) as Float32Array),
		);
	}

	// --- what processes ask for ---------------------------------------------------------------

	authenticate(name: string, token: string): void {
		this.#approvals.authenticate(name, token);
	}

	attach(name: string, message: TrainerMessage): Promise<string> {
		return this.attachFrom(undefined, name, message);
	}

	/** @param address that of a process on another machine */
	async attachFrom(
		address: string | undefined,
		name: string,
		{ facts, arrays }: TrainerMessage,
	): Promise<string> {
		await this.#approvals.requireSameCode(name);
		const { digests, formerDigests, shapes, recordCount } = arrays;
		const { unit, parameters, stated } = parseStatement({ facts, arrays });
		const session = toHex(randomBytes(16));
		const isApp = (stated.flower ?? stated.flare) !== undefined;
		const records = isApp ? HeldRecords.unknown(name) : await HeldRecords.of(digests, shapes, unit);
		if (formerDigests !== undefined && formerDigests.length !== records.digests.length)
			throw badAttachment("it must send one former digest for each record");
		const formerRecords = formerDigests && (await HeldRecords.of(formerDigests, shapes, unit));
		// The trainer may have been removed meanwhile.
		this.#approvals.require(name);
		const count = isApp && recordCount instanceof Uint32Array && { statedRecords: recordCount[0] };
		const attached = { ...stated, ...count, session, records, formerRecords, address };
		// A job takes over the parameters, and must not share their buffer with digests that were not copied.
		this.#parameters.set(
			attached,
			parameters.length < records.digests.length ? parameters.slice() : parameters,
		);
		this.of(name).attach(attached);
		this.#watched.get(name)?.noteAttached();
		this.#startFailures.delete(name);
		this.#arrivals.get(name)?.resolve();
		this.#arrivals.delete(name);
		this.#onAttached();
		return session;
	}

	next(name: string, session: string, waitMs: number): Promise<Question | undefined> {
		return this.of(name).next(session, waitMs);
	}

	answer(name: string, session: string, question: number, message: TrainerMessage): boolean {
		return this.of(name).answer(session, question, message);
	}

	progress(name: string, session: string, question: number): boolean {
		return this.of(name).progress(session, question);
	}

	/** Returns a job's state if it has ended. */
	findEnd(jobId: string): JobState | undefined {
		return [...this.#jobStates.values()].map((findState) => findState(jobId)).find(isEnd);
	}

	withdrawIfEnded(name: string, question: number, jobId: string): JobState | undefined {
		const state = this.findEnd(jobId);
		if (state === undefined) return undefined;
		// A personal model is trained after its job has completed.
		if (state === "completed") return this.of(name).awaits(question) ? undefined : state;
		this.of(name).cancel(jobId);
		return state;
	}

	failed(name: string, session: string, question: number, traceback?: string): void {
		this.of(name).failed(session, question, traceback);
	}

	left(name: string, session: string): void {
		this.#attachments.get(name)?.left(session);
	}
}

/** @throws AlthingError `trainer.bad_message` */
function parseStatement({ facts, arrays: { parameters } }: TrainerMessage) {
	const said = attachSchema.safeParse(facts);
	if (!said.success) throw badAttachment(said.error.issues[0]?.message ?? "unknown shape");
	const { protocol: _, unit, layers: clipsLayers, ...stated } = said.data;
	if (!(parameters instanceof Float32Array) || parameters.length !== parameterCount(modelOf(stated)))
		throw badAttachment("its parameters do not match its layout");
	return { unit, parameters, stated: { ...stated, clipsLayers } };
}

/** A model that a process has stated, with its initial parameters. */
export interface BroughtModel extends Starts {
	readonly attached: Attached;
	readonly parameters: Float32Array;
}

/**
 * Reads the model from the attachment of a process that has ended. Its records are unknown.
 * @throws AlthingError `trainer.bad_message`
 */
export function parseBroughtModel(name: string, message: TrainerMessage): BroughtModel {
	// The attachment may have been stored under trainer protocol 1, which described a model in the same way.
	const { formerBase: _, ...facts } = message.facts;
	const { parameters, stated } = parseStatement({ ...message, facts: { ...facts, protocol: PROTOCOL } });
	const attached = { ...stated, session: "", records: HeldRecords.unknown(name) };
	return { attached, parameters, ...hashStarts(attached, parameters) };
}

/** Returns a process's initial parameters if they have this hash, with their buffers or without. */
export function startingParameters(brought: BroughtModel, hash: string): Float32Array | undefined {
	if (hash === brought.start) return brought.parameters;
	return hash === brought.startWithoutBuffers
		? withoutBuffers(brought.attached, brought.parameters)
		: undefined;
}

/** Returns the trainable part of a process's initial parameters. */
export function withoutBuffers({ layout, buffers }: Attached, parameters: Float32Array): Float32Array {
	return buffers === undefined ? parameters : parameters.slice(0, parameterCount(modelOf({ layout })));
}

function hashStarts(attached: Attached, parameters: Float32Array): Starts {
	const start = toHex(parametersHash(modelOf(attached), parameters));
	if (attached.buffers === undefined) return { start, startWithoutBuffers: start };
	const trainable = parametersHash(
		modelOf({ layout: attached.layout }),
		withoutBuffers(attached, parameters),
	);
	return { start, startWithoutBuffers: toHex(trainable) };
}

function modelOf({ layout, buffers = [] }: Pick<Attached, "layout" | "buffers">): Model {
	return parseModel({ inputs: 0, layers: [], tensors: [...layout, ...buffers], task: "regression" });
}
