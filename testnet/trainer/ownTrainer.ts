/** `testnet --trainer`: trains the user's own model by running a script next to each organization's node. */
import { join, resolve } from "node:path";
import { AlthingError } from "../../crypto/error.ts";
import type { TrainerView } from "../../node/api/jobs/trainers.ts";
import { catalog } from "../../src/data/catalog.ts";
import type { JobSpec } from "../../src/techniques/training/job/jobSchema.ts";
import { checkJobSpec } from "../../src/techniques/training/job/jobSpec.ts";
import type { Daemon } from "../daemon.ts";
import { type RecordFile, recordFiles, sliceDataset } from "../dataSlices.ts";
import { until } from "../deadline.ts";
import { DEFAULT_DATA, type TestnetOptions, type TrainerOptions } from "../options.ts";
import type { Reporter } from "../reporter.ts";
import { dealOwnRecords, type OwnRecords } from "./ownRecords.ts";
import { Script } from "./script.ts";
import { readTrainerFolder, type TrainerFolder } from "./trainerFolder.ts";
import { type TrainerJob, trainerJob } from "./trainerJob.ts";

/** The subfolder of each organization that holds its records and in which its script runs. */
const WORK_FOLDER = "work";
const APPROVAL_TIMEOUT_MS = 60_000;

export class OwnTrainer {
	readonly #folder: TrainerFolder;
	readonly job: TrainerJob;
	/** One file per organization. */
	readonly records: readonly RecordFile[];
	#scripts: readonly Script[] = [];

	private constructor(folder: TrainerFolder, job: TrainerJob, records: readonly RecordFile[]) {
		this.#folder = folder;
		this.job = job;
		this.records = records;
	}

	/** @throws AlthingError `usage.invalid`, `data.*`, `job.invalid` before anything is started */
	static async open(wanted: TrainerOptions, options: TestnetOptions): Promise<OwnTrainer> {
		const folder = await readTrainerFolder(wanted.path, wanted.command);
		const { label, files } = await dealt(folder, wanted, options.nodes);
		const job = await trainerJob({
			trainer: folder.name,
			records: files.reduce((sum, { rows }) => sum + rows, 0),
			description: { name: folder.name, label, features: { heldBy: "trainer", scale: "none" } },
			file: wanted.job ?? folder.jobFile,
			options,
		});
		const records = files.map((file) => ({ ...file, name: join(WORK_FOLDER, file.name) }));
		return new OwnTrainer(folder, job, records);
	}

	/**
	 * Adds the trainer to every node, starts its script, and registers its records.
	 * @returns the job with its model, ready to submit
	 * @throws AlthingError `testnet.*` if the scripts have different models or read more than their own records
	 */
	async attach(daemons: readonly Daemon[], reporter: Reporter, stopping: AbortController): Promise<JobSpec> {
		const { name, path, command } = this.#folder;
		const { signal } = stopping;
		reporter.say(
			"trainer.starting",
			`Starting ${command.join(" ")} at each organization, as trainer ${name}`,
			{
				name,
				command,
			},
		);
		const onFailure = (error: AlthingError) => stopping.abort(error);
		this.#scripts = daemons.map(({ organization }, index) => {
			const records = join(organization.home, this.records[index]!.name);
			const folder = join(organization.home, WORK_FOLDER);
			return new Script(
				{ organization, command: [...command, ...this.job.options], folder, records },
				onFailure,
			);
		});
		const views = await Promise.all(
			daemons.map(async ({ client }, index) => {
				await client.call("trainer.add", { name, folder: path });
				const script = this.#scripts[index]!;
				script.start(daemons.length);
				return await script.untilAttached(name, client, signal);
			}),
		);
		this.#requireOwnRecords(daemons, views);
		const model = sameModel(daemons, views);
		await this.#check(daemons[0]!, reporter);
		const { set, description = set } = this.job.spec.data;
		await Promise.all(
			daemons.map(({ client }) =>
				client.call("data.add", { name: set, path: `trainer://${name}`, description }),
			),
		);
		const learningRateFactors = this.job.hasDefaultRate ? views[0]?.learningRateFactors : undefined;
		const training = { ...(learningRateFactors && { learningRateFactors }), ...this.job.training.training };
		const planned = this.job.training.model;
		const loop = "loop" in planned ? { loop: planned.loop } : {};
		return checkJobSpec({ ...this.job.training, training, model: { ...model, ...loop } });
	}

	/**
	 * Approves the job on every node, because a custom trainer's job without noise requires manual approval.
	 */
	async approve(daemons: readonly Daemon[], job: string, signal: AbortSignal): Promise<void> {
		if (this.job.training.privacy.mechanism !== "none") return;
		const approved = async ({ client }: Daemon) => {
			try {
				await client.call("job.approve", { job });
			} catch (error) {
				const { code } = error as { readonly code?: unknown };
				// The job reaches the members one at a time, and its submitter has already approved it.
				if (code === "job.not_found") return undefined;
				if (code !== "job.decided") throw error;
			}
			return true;
		};
		await Promise.all(
			daemons.map((daemon) => {
				const what = `${daemon.name} to receive the job`;
				return until(() => approved(daemon), { what, timeoutMs: APPROVAL_TIMEOUT_MS, signal });
			}),
		);
	}

	/** Waits for the scripts to end after the job, and prints each one's last line of output. */
	async conclude(daemons: readonly Daemon[], reporter: Reporter, signal: AbortSignal): Promise<void> {
		const last = await Promise.all(this.#scripts.map((script) => script.untilEnded(signal)));
		for (const [index, line] of last.entries()) {
			const { name } = daemons[index]!;
			if (line) reporter.say("trainer.ended", `  ${name.padEnd(30)} ${line}`, { organization: name, line });
		}
	}

	async stop(): Promise<void> {
		await Promise.all(this.#scripts.map((script) => script.stop()));
	}

	killNow(): void {
		for (const script of this.#scripts) script.killNow();
	}

	/** Checks the trainer's clipping before any budget is spent. */
	async #check({ client }: Daemon, reporter: Reporter): Promise<void> {
		const { privacy } = this.job.training;
		if (privacy.mechanism === "none" || privacy.unit === "client") return;
		const { name } = this.#folder;
		const { norm, largest } = await client.call("trainer.check", { name });
		reporter.say(
			"trainer.checked",
			`Checked: one record changes a sum by at most ${largest.toPrecision(2)}, with clipping norm ${norm}`,
			{ name, norm, largest },
		);
	}

	/**
	 * Detects a script that opens the original file by its absolute path and so reads every organization's
	 * records.
	 */
	#requireOwnRecords(daemons: readonly Daemon[], views: readonly TrainerView[]): void {
		for (const [index, { records = 0 }] of views.entries()) {
			const { name, organization } = daemons[index]!;
			if (records <= organization.rows) continue;
			throw new AlthingError(
				"testnet.not_own_records",
				`The script at ${name} has ${records} records, but its share is ${organization.rows}. It must read "${this.#place}" from the folder where it is started, not by a full path or from beside the script.`,
				{ organization: name },
			);
		}
	}

	get #place(): string {
		return this.records[0]!.name.slice(WORK_FOLDER.length + 1);
	}
}

async function dealt(
	{ path, table }: TrainerFolder,
	{ data, label: column }: TrainerOptions,
	nodes: number,
): Promise<OwnRecords> {
	const named = data ?? table ?? DEFAULT_DATA;
	if (!catalog.has(named)) return await dealOwnRecords(resolve(named), nodes, { folder: path, column });
	const slices = await sliceDataset(named, nodes);
	return { label: slices.description.label, files: recordFiles(slices) };
}

/** @throws AlthingError `testnet.models_differ` */
function sameModel(daemons: readonly Daemon[], views: readonly TrainerView[]): TrainerView["model"] {
	const [first] = views;
	for (const [index, { model }] of views.entries())
		for (const key of ["layout", "base"] as const) {
			if (JSON.stringify(model?.[key]) === JSON.stringify(first?.model?.[key])) continue;
			const what =
				key === "layout"
					? "different trainable parameters. Their shapes must not depend on local records, such as the number of classes present"
					: "different frozen parameters or buffers. They must be the same everywhere, so load them from a file or use a fixed seed";
			const message = `The model of ${daemons[index]!.name} has ${what}. It was compared with that of ${daemons[0]!.name}.`;
			throw new AlthingError("testnet.models_differ", message, { key });
		}
	return first?.model;
}
