/** The trainer service, which combines code approvals, attached processes, and their work for jobs. */
import { join } from "node:path";
import { AlthingError } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { JobCode } from "../../src/jobs/traits.ts";
import { namedTrainerSchema } from "../../src/techniques/training/job/modelChoice.ts";
import {
	type Influence,
	measureInfluence,
	requireBoundedMetrics,
	requireSameSums,
	TESTED_RECORDS,
} from "../../src/techniques/training/local/influence.ts";
import type { Ask } from "../../src/techniques/training/local/trainerMessage.ts";
import type { CallContext } from "../api/call.ts";
import type { JsonObject } from "../api/common.ts";
import type {
	BundleFile,
	CodeRequest,
	GrantRequest,
	TrainerService,
	TrainerView,
} from "../api/jobs/trainers.ts";
import type { TrialRound } from "../api/jobs/trialRound.ts";
import { Approvals, type ApprovedTrainer } from "./approvals.ts";
import { runTrialRound } from "./appTrial.ts";
import { AttachedJobs, type AttachedJobsOptions } from "./attachedJobs.ts";
import type { Attached } from "./attachment.ts";
import { Attachments, withoutBuffers } from "./attachments.ts";
import { bundleOf } from "./bundle.ts";
import { Bundles, type BundlesOptions, notApproved } from "./bundles.ts";
import { MAX_HELD_BYTES } from "./heldRecords.ts";
import { readManifest, requireDeclared } from "./manifest.ts";
import { startMinutesOf } from "./processStart.ts";
import { Grants } from "./remote/grants.ts";
import { type RemoteOptions, RemoteTrainers } from "./remote/remoteTrainers.ts";
import { requireClipping } from "./requirements.ts";
import { TRAINER_SOCKET, TrainerServer } from "./trainerServer.ts";

/** The clipping norm and loss bound that a manual check uses. */
const CHECKED_NORM = 1;
const CHECKED_LOSS_BOUND = 1;

interface TrainersOptions
	extends Omit<AttachedJobsOptions, "remote">,
		Omit<RemoteOptions, "store" | "log">,
		Pick<BundlesOptions, "config" | "directory" | "secretFiles" | "store"> {
	readonly log: RemoteOptions["log"];
	readonly self: PeerId;
	/** The maximum number of parameters in a model. */
	readonly maximumParameters: number;
}

export class Trainers implements TrainerService {
	readonly jobs: AttachedJobs;
	readonly remote: RemoteTrainers;
	readonly #approvals: Approvals;
	readonly #attachments: Attachments;
	readonly #bundles: Bundles;
	readonly #server: TrainerServer;
	readonly #self: PeerId;

	private constructor(
		approvals: Approvals,
		bundles: Bundles,
		grants: Grants,
		largestBytes: number,
		options: TrainersOptions,
	) {
		const { directory, log } = options;
		this.#self = options.self;
		this.#bundles = bundles;
		this.#approvals = approvals;
		this.#attachments = new Attachments(
			approvals,
			directory,
			log,
			() => this.jobs.prepare(),
			startMinutesOf(options.config),
		);
		this.remote = new RemoteTrainers(grants, approvals, this.#attachments, options);
		this.jobs = new AttachedJobs(approvals, this.#attachments, bundles, { ...options, remote: this.remote });
		this.#server = new TrainerServer(join(directory, TRAINER_SOCKET), this.#attachments, largestBytes);
	}

	static async open(options: TrainersOptions): Promise<Trainers> {
		const added = await Approvals.open(options);
		const largestBytes = 4 * options.maximumParameters + MAX_HELD_BYTES + 2 ** 28;
		const onAttached = () => trainers.jobs.prepare();
		const bundles = await Bundles.open({ ...options, added, largestBytes, onAttached });
		const trainers: Trainers = new Trainers(
			added,
			bundles,
			await Grants.open(options.store),
			largestBytes,
			options,
		);
		try {
			if (trainers.#approvals.all().length > 0) await trainers.#server.start();
			await trainers.remote.start(largestBytes);
		} catch (error) {
			await trainers.stop();
			throw error;
		}
		return trainers;
	}

	async stop(): Promise<void> {
		this.#attachments.close();
		await Promise.all([this.jobs.stop(), this.#server.stop(), this.remote.stop(), this.#bundles.stop()]);
	}

	/**
	 * Approves the folder's current code.
	 * @throws AlthingError `trainer.exists`, `trainer.unreadable_code`
	 */
	async add(trainer: Parameters<TrainerService["add"]>[0]): Promise<TrainerView> {
		if (this.#bundledView(trainer.name) !== undefined)
			throw new AlthingError(
				"trainer.exists",
				`trainer ${trainer.name} gets its code from jobs; remove it before you add a folder`,
				{ name: trainer.name },
			);
		await this.#server.start();
		await this.#approvals.add(trainer);
		return this.show(trainer);
	}

	async list(): Promise<TrainerView[]> {
		const bundled = this.#bundles.versions.names().map((name) => this.#bundledView(name)!);
		return [...this.#approvals.all().map((trainer) => this.#view(trainer)), ...bundled];
	}

	/** @throws AlthingError `trainer.not_found` */
	async show({ name }: { name: string }): Promise<TrainerView> {
		return this.#bundledView(name) ?? this.#view(this.#approvals.require(name));
	}

	/** @throws AlthingError `trainer.not_found` */
	async remove({ name }: { name: string }, context?: CallContext): Promise<void> {
		if (this.#bundledView(name) !== undefined) return this.#bundles.revoke(name, context?.caller);
		this.#approvals.require(name);
		await this.remote.revoke(name, context?.caller);
		await this.#approvals.remove(name);
		this.#attachments.remove(name);
		this.jobs.models.forget(name);
	}

	/** @throws AlthingError `trainer.not_found`, `trainer.cannot_grant`, `trainer.other_dataset` */
	async grant(request: GrantRequest, { caller }: CallContext): ReturnType<TrainerService["grant"]> {
		if (this.#bundledView(request.name) !== undefined)
			throw new AlthingError(
				"trainer.cannot_grant",
				`Trainer ${request.name} gets its code from jobs, and such code runs only on this machine. Review a copy of the code, and add it with \`althing trainer add\` under another name.`,
			);
		const credentials = await this.remote.grant(request, caller);
		return { credentials, view: await this.show(request) };
	}

	/** @throws AlthingError `trainer.not_found` */
	async revoke({ name }: { name: string }, { caller }: CallContext): Promise<TrainerView> {
		await this.show({ name });
		await this.remote.revoke(name, caller);
		return this.show({ name });
	}

	/**
	 * Tests, before any budget is spent, that the attached process clips each record separately, returns sums and not
	 * means, and bounds each record's part in an evaluation.
	 * @throws AlthingError `trainer.not_clipped`, `trainer.other_sum`, `trainer.away`, `trainer.busy`, `trainer.changed`,
	 *   `trainer.bad_answer`, `trainer.failed`, `trainer.silent`
	 */
	async check({ name }: { name: string }): Promise<Influence> {
		return this.jobs.withProcess(name, (attached, attachments) => this.#check(name, attached, attachments));
	}

	async #check(name: string, attached: Attached, attachments: Attachments): Promise<Influence> {
		if (attachments === this.#attachments) await this.#approvals.requireSameCode(name);
		requireClipping(attached, attachments);
		const parameters = withoutBuffers(attached, attachments.parametersOf(name, attached));
		const numbers = Uint32Array.from(
			{ length: Math.min(TESTED_RECORDS, attached.records.count) },
			(_, record) => record,
		);
		const ask: Ask = (message) => attachments.of(name).ask(message);
		const found = await measureInfluence(ask, parameters, numbers, { norm: CHECKED_NORM });
		await requireSameSums(ask, parameters, numbers);
		await requireBoundedMetrics(ask, parameters, numbers, CHECKED_LOSS_BOUND);
		return found;
	}

	/**
	 * Runs a trial round of a Flower app or a FLARE script.
	 * @throws AlthingError `trainer.other_trainer`, `trainer.away`, `trainer.busy`, `trainer.changed`, or as
	 *   {@link runTrialRound}
	 */
	async trial({ name }: { name: string }): Promise<TrialRound> {
		const { code } = await this.show({ name });
		return this.jobs.withProcess(name, async (attached, attachments) => {
			if (attachments === this.#attachments) await this.#approvals.requireSameCode(name);
			const app = attached.flower ?? attached.flare;
			if (app === undefined) {
				const message = `Trainer ${name} is not a Flower app or a FLARE script. Test it with \`althing trainer check ${name}\`.`;
				throw new AlthingError("trainer.other_trainer", message);
			}
			const model = this.jobs.models.modelOf(name, code, attachments)!;
			const parameters = attachments.parametersOf(name, attached);
			return runTrialRound(app, model, parameters, (message) => attachments.of(name).ask(message));
		});
	}

	/** See {@link Attachments.followJobs}. Code that came with a job is stopped instead. */
	followJobs(...given: Parameters<Attachments["followJobs"]>): void {
		this.#attachments.followJobs(...given);
	}

	/** Looks up an attached process's initial parameters by hash, so that a job can start from them. */
	startWith(hash: string): Float32Array | undefined {
		return this.jobs.models.startWith(hash);
	}

	async withCode(spec: JsonObject, files: readonly BundleFile[]): Promise<JsonObject> {
		const model = namedTrainerSchema.safeParse(spec.model);
		if (!model.success)
			throw new AlthingError(
				"job.invalid",
				"model: a job that includes its own code needs `{ kind: trainer, name: NAME }`. The only other keys allowed in `model` are start, arguments, loop and errorReports",
			);
		const { name } = model.data;
		const refusal = this.#bundles.refusal(name);
		if (refusal !== undefined) throw refusal;

		const bundle = bundleOf(files);
		// A mistake in either would otherwise show only after a person has reviewed the code.
		readManifest(bundle);
		requireDeclared(bundle, model.data.arguments);
		const version = { name, code: bundle.code };
		if ((await this.#bundles.versions.approved(version)) !== undefined)
			return (await this.jobs.models.named(spec, version)) as JsonObject;

		const waiting = await this.#bundles.receive(name, bundle, this.#self);
		waiting.isListed = true;
		const { code, message, facts } = notApproved(version, waiting.id);
		throw new AlthingError(code, `${message}. Then submit the job again`, facts);
	}

	requests(): CodeRequest[] {
		return this.#bundles.versions.listed().map(({ id, name, bundle, submitter, askedAt }) => ({
			id,
			name,
			code: bundle.code,
			submitter,
			askedAt,
			review: () => this.#bundles.review(name, bundle),
		}));
	}

	approve({ request }: { request: string }, { caller }: CallContext): Promise<JobCode> {
		return this.#bundles.versions.approve(request, caller);
	}

	reject({ request }: { request: string }, { caller }: CallContext): Promise<JobCode> {
		return this.#bundles.versions.reject(request, caller);
	}

	async log(params: { name: string }): Promise<{ text: string }> {
		const { name } = await this.show(params);
		return { text: await this.#bundles.logOf(name).read() };
	}

	async eraseLogs(): Promise<void> {
		for (const { name } of this.#approvals.all()) await this.remote.lastModels.remove(name);
		await this.jobs.eraseOutput();
	}

	#bundledView(name: string): TrainerView | undefined {
		const latest = this.#bundles.versions.latest(name);
		if (latest === undefined) return undefined;
		const { code, approvedAt: addedAt } = latest;
		const attached = this.#bundles.isAttached(name);
		return {
			name,
			folder: "",
			bundle: true,
			code,
			addedAt,
			attached,
			...loadingField(this.#bundles.loadingSince(name)),
		};
	}

	#view(approved: ApprovedTrainer): TrainerView {
		const { name } = approved;
		const remote = this.remote.describe(name);
		const trainer = { ...approved, ...(remote && { remote }) };
		const { records, learningRateFactors } = this.#attachments.brought(name)?.attached ?? {};
		if (records === undefined)
			return { ...trainer, attached: false, ...loadingField(this.#attachments.delayOf(name).loadingSince) };
		const model = JSON.parse(JSON.stringify(this.jobs.models.modelOf(name))) as JsonObject;
		return {
			...trainer,
			attached: true,
			records: records.count,
			unit: records.unit,
			model,
			...(learningRateFactors && { learningRateFactors }),
		};
	}
}

function loadingField(since: Date | undefined): Pick<TrainerView, "loadingSince"> {
	return since === undefined ? {} : { loadingSince: since.toISOString() };
}
