/** The trainer service, which combines code approvals, attached processes, and their work for jobs. */
import { join } from "node:path";
import {
	type Influence,
	measureInfluence,
	requireBoundedMetrics,
	requireSameSums,
	TESTED_RECORDS,
} from "../../src/techniques/training/local/influence.ts";
import type { Ask } from "../../src/techniques/training/local/trainerMessage.ts";
import type { JsonObject } from "../api/common.ts";
import type { TrainerService, TrainerView } from "../api/jobs/trainers.ts";
import { type ApprovalOptions, Approvals, type ApprovedTrainer } from "./approvals.ts";
import { AttachedJobs, type AttachedJobsOptions } from "./attachedJobs.ts";
import { Attachments } from "./attachments.ts";
import { MAX_HELD_BYTES } from "./heldRecords.ts";
import { requireClipping } from "./requirements.ts";
import { TrainerServer } from "./trainerServer.ts";

/** The socket's name in the data directory. */
export const TRAINER_SOCKET = "trainer.sock";
/** The clipping norm and loss bound that a manual check uses. */
const CHECKED_NORM = 1;
const CHECKED_LOSS_BOUND = 1;

interface TrainersOptions extends ApprovalOptions, AttachedJobsOptions {
	/** The maximum number of parameters in a model. */
	readonly maximumParameters: number;
}

export class Trainers implements TrainerService {
	readonly jobs: AttachedJobs;
	readonly #approvals: Approvals;
	readonly #attachments: Attachments;
	readonly #server: TrainerServer;

	private constructor(approvals: Approvals, options: TrainersOptions) {
		const { directory, log, maximumParameters } = options;
		this.#approvals = approvals;
		this.#attachments = new Attachments(approvals, directory, log, () => this.jobs.prepare());
		this.jobs = new AttachedJobs(approvals, this.#attachments, options);
		const largestBytes = 4 * maximumParameters + MAX_HELD_BYTES + 2 ** 28;
		this.#server = new TrainerServer(join(directory, TRAINER_SOCKET), this.#attachments, largestBytes);
	}

	static async open(options: TrainersOptions): Promise<Trainers> {
		const trainers = new Trainers(await Approvals.open(options), options);
		if (trainers.#approvals.all().length > 0) await trainers.#server.start();
		return trainers;
	}

	async stop(): Promise<void> {
		this.#attachments.close();
		await Promise.all([this.jobs.stop(), this.#server.stop()]);
	}

	/**
	 * Approves the folder's current code.
	 * @throws AlthingError `trainer.exists`, `trainer.unreadable_code`
	 */
	async add(trainer: Parameters<TrainerService["add"]>[0]): Promise<TrainerView> {
		await this.#server.start();
		await this.#approvals.add(trainer);
		return this.show(trainer);
	}

	async list(): Promise<TrainerView[]> {
		return this.#approvals.all().map((trainer) => this.#view(trainer));
	}

	/** @throws AlthingError `trainer.not_found` */
	async show({ name }: { name: string }): Promise<TrainerView> {
		return this.#view(this.#approvals.require(name));
	}

	/** @throws AlthingError `trainer.not_found` */
	async remove({ name }: { name: string }): Promise<void> {
		await this.#approvals.remove(name);
		this.#attachments.remove(name);
	}

	/**
	 * Tests, before any budget is spent, that the attached process clips each record separately, returns sums and not
	 * means, and bounds each record's part in an evaluation.
	 * @throws AlthingError `trainer.not_clipped`, `trainer.other_sum`, `trainer.away`, `trainer.busy`, `trainer.changed`,
	 *   `trainer.bad_answer`, `trainer.failed`, `trainer.silent`
	 */
	async check({ name }: { name: string }): Promise<Influence> {
		const attached = await this.#attachments.require(name);
		await this.#approvals.requireSameCode(name);
		requireClipping(attached);
		const parameters = this.#attachments.parametersOf(name, attached);
		const numbers = Uint32Array.from(
			{ length: Math.min(TESTED_RECORDS, attached.records.count) },
			(_, record) => record,
		);
		const ask: Ask = (message) => this.#attachments.of(name).ask(message);
		const found = await measureInfluence(ask, parameters, numbers, { norm: CHECKED_NORM });
		await requireSameSums(ask, parameters, numbers);
		await requireBoundedMetrics(ask, parameters, numbers, CHECKED_LOSS_BOUND);
		return found;
	}

	/** Looks up an attached process's initial parameters by hash, so that a job can start from them. */
	startWith(hash: string): Float32Array | undefined {
		return this.#attachments.startWith(hash);
	}

	#view(trainer: ApprovedTrainer): TrainerView {
		const { name } = trainer;
		const { records, learningRateFactors } = this.#attachments.brought(name)?.attached ?? {};
		if (records === undefined) return { ...trainer, attached: false };
		const model = JSON.parse(JSON.stringify(this.jobs.modelOf(name))) as JsonObject;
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
