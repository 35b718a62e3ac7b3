/** `testnet --trainer`, `--flower` and `--flare`: trains the user's own model by running a process next to each node. */
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { AlthingError } from "../../crypto/error.ts";
import type { TrainerView } from "../../node/api/jobs/trainers.ts";
import { catalog } from "../../src/data/catalog.ts";
import { checkJobSpec, resolveJobSpec } from "../../src/techniques/training/job/jobSpec.ts";
import type { AppOptions } from "../appOptions.ts";
import type { Daemon } from "../daemon.ts";
import { type RecordFile, recordFiles, sliceDataset } from "../dataSlices.ts";
import { until } from "../deadline.ts";
import { DEFAULT_DATA, type TestnetOptions, type TrainerOptions } from "../options.ts";
import type { Reporter } from "../reporter.ts";
import { requireEnoughNodes } from "../sizing.ts";
import { buildAppCommand, nameSite, readAppProject, USUAL_NODES } from "./appProject.ts";
import { OwnApp } from "./ownApp.ts";
import { dealOwnRecords, type OwnRecords } from "./ownRecords.ts";
import { Script } from "./script.ts";
import { readTrainerFolder, type TrainerFolder } from "./trainerFolder.ts";
import { appJob, type TrainerJob, trainerJob } from "./trainerJob.ts";

/** The subfolder of each organization that holds its records and in which its script runs. */
const WORK_FOLDER = "work";
const APPROVAL_TIMEOUT_MS = 60_000;
const ERROR_START = /^(Traceback \(most recent call last\)|error: )/;
/** Python takes a moment to exit once it has loaded a large library. */
const ERROR_WAIT_MS = 3000;
/** Stands for the records of an app that loads its own. */
const OWN_LOADING: RecordFile = {
	name: "",
	rows: 0,
	summary: "loads its own records",
	write: async () => {},
};

export class OwnTrainer {
	readonly #folder: Pick<TrainerFolder, "name" | "path" | "command">;
	/** Present for a Flower or FLARE project. */
	readonly app: OwnApp | undefined;
	readonly job: TrainerJob;
	/** One file per organization. */
	readonly records: readonly RecordFile[];
	#scripts: readonly Script[] = [];
	#following: Promise<void> | undefined;

	private constructor(
		folder: Pick<TrainerFolder, "name" | "path" | "command">,
		job: TrainerJob,
		records: readonly RecordFile[],
		app?: OwnApp,
	) {
		this.app = app;
		this.#folder = folder;
		this.job = job;
		this.records = records;
	}

	/** @throws AlthingError `usage.invalid`, `data.*`, `job.invalid` before anything is started */
	static async open(wanted: TrainerOptions, options: TestnetOptions): Promise<OwnTrainer> {
		if (wanted.app !== undefined) return await OwnTrainer.#openApp(wanted, wanted.app, options);
		const folder = await readTrainerFolder(wanted.path, wanted.command);
		const { label, files } = await dealt(folder, wanted, options.nodes);
		const job = await trainerJob({
			trainer: folder.name,
			records: files.reduce((sum, { rows }) => sum + rows, 0),
			description: { name: folder.name, label, features: { heldBy: "trainer", scale: "none" } },
			file: wanted.job ?? folder.jobFile,
			options,
		});
		requireEnoughNodes(resolveJobSpec(job.training), job, options.nodes);
		const records = files.map((file) => ({ ...file, name: join(WORK_FOLDER, file.name) }));
		return new OwnTrainer(folder, job, records);
	}

	static async #openApp(
		wanted: TrainerOptions,
		app: AppOptions,
		options: TestnetOptions,
	): Promise<OwnTrainer> {
		const project = await readAppProject(wanted.path, app);
		const { name, folder: path, nodes } = project;
		// The testnet's charter lets one of three nodes fail. A real one would not allow the sum of the other two.
		const survivors = nodes === USUAL_NODES && options.drop === undefined && { minimumSurvivors: nodes };
		const job = await appJob({ trainer: name, file: wanted.job, options, ...survivors });
		const files =
			wanted.data === undefined
				? Array.from({ length: nodes }, () => OWN_LOADING)
				: (await dealt({ path }, wanted, nodes)).files;
		const records = files.map((file, index) => ({
			...file,
			name: join(WORK_FOLDER, file.name),
			organization: nameSite(project, index),
		}));
		// The nodes' own folders may lie within the project.
		const skipped = [join(path, files[0]!.name), resolve(options.directory ?? path)];
		const folder = { name, path, command: buildAppCommand(project, 0) };
		return new OwnTrainer(folder, job, records, new OwnApp(project, app.out, skipped));
	}

	/**
	 * Adds the trainer to every node, starts its script, and registers its records.
	 * @returns the job, ready to submit
	 * @throws AlthingError `testnet.*` if the scripts have different models or read more than their own records
	 */
	async attach(daemons: readonly Daemon[], reporter: Reporter, stopping: AbortController): Promise<object> {
		const { name, path, command } = this.#folder;
		const { signal } = stopping;
		const { app } = this;
		await app?.prepare(
			daemons.map(({ organization }) => join(organization.home, WORK_FOLDER)),
			reporter,
		);
		reporter.say(
			"trainer.starting",
			app === undefined
				? `Starting ${command.join(" ")} at each organization, as trainer ${name}`
				: `Starting ${path} with ${command[0]} at each node. Output from ${daemons[0]!.name} is prefixed with |`,
			{
				name,
				command,
			},
		);
		const onFailure = (error: AlthingError) => stopping.abort(error);
		this.#scripts = daemons.map(({ organization }, index) => {
			const folder = join(organization.home, WORK_FOLDER);
			const records = organization.dataFile === folder ? undefined : organization.dataFile;
			const own = app === undefined ? [...command, ...this.job.options] : buildAppCommand(app.project, index);
			return new Script({ organization, command: own, folder, records, isApp: app !== undefined }, onFailure);
		});
		const views = await Promise.all(
			daemons.map(async ({ client, organization }, index) => {
				const folder = (await app?.writeStandIn(organization.home)) ?? path;
				await client.call("trainer.add", { name, folder });
				const script = this.#scripts[index]!;
				signal.throwIfAborted();
				script.start(daemons.length);
				if (app !== undefined && index === 0) this.#following = relayOutput(script, reporter, signal);
				return await script.untilAttached(name, client, signal);
			}),
		);
		this.#requireOwnRecords(daemons, views);
		const model = sameModel(daemons, views, app !== undefined);
		await this.#check(daemons[0]!, reporter);
		const { set, description = set } = this.job.spec.data;
		await Promise.all(
			daemons.map(({ client }) =>
				client.call("data.add", { name: set, path: `trainer://${name}`, description }),
			),
		);
		if (this.job.written !== undefined) return this.job.written;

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

	/** Notes that the rounds are over, so that a script's error is reported as one after its job. */
	expectEnd(): void {
		for (const script of this.#scripts) script.expectEnd();
	}

	/** Waits for the scripts to end after the job. Saves an app's results, or prints each script's last line of output. */
	async conclude(
		daemons: readonly Daemon[],
		job: string,
		reporter: Reporter,
		signal: AbortSignal,
	): Promise<void> {
		await this.app?.saveModel(daemons[0]!, job, reporter);
		const last = await Promise.all(this.#scripts.map((script) => script.untilEnded(signal)));
		signal.throwIfAborted();
		if (this.app !== undefined) {
			await this.#following;
			const logs = this.#scripts.map(({ logFile }) => logFile);
			return await this.app.saveFiles(daemons, logs);
		}
		for (const [index, line] of last.entries()) {
			const { name } = daemons[index]!;
			if (line) reporter.say("trainer.ended", `  ${name.padEnd(30)} ${line}`, { organization: name, line });
		}
	}

	async stop(): Promise<void> {
		await Promise.all(this.#scripts.map((script) => script.stop()));
		await this.#following;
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
				`The script at ${name} has ${records} records, but that node was given only ${organization.rows}. It must read "${this.#place}" from the folder where it is started, not from an absolute path or the script's own folder.`,
				{ organization: name },
			);
		}
	}

	get #place(): string {
		return this.records[0]!.name.slice(WORK_FOLDER.length + 1);
	}
}

/** Shows a script's output. A failure's message repeats its end, so an error is shown only if the process goes on. */
async function relayOutput(script: Script, reporter: Reporter, signal: AbortSignal): Promise<void> {
	let shown = Promise.resolve();
	await script.follow((line) => {
		const wait = ERROR_START.test(line) && sleep(ERROR_WAIT_MS, undefined, { signal }).catch(() => {});
		shown = Promise.all([shown, wait]).then(() => {
			if (!signal.aborted) reporter.say("trainer.output", `  | ${line}`, { line }, "faint");
		});
	});
	await shown;
}

async function dealt(
	{ path, table }: Pick<TrainerFolder, "path" | "table">,
	{ data, label: column }: TrainerOptions,
	nodes: number,
): Promise<OwnRecords> {
	const named = data ?? table ?? DEFAULT_DATA;
	if (!catalog.has(named)) return await dealOwnRecords(resolve(named), nodes, { folder: path, column });
	const slices = await sliceDataset(named, nodes);
	return { label: slices.description.label, files: recordFiles(slices) };
}

/** @throws AlthingError `testnet.models_differ` */
function sameModel(
	daemons: readonly Daemon[],
	views: readonly TrainerView[],
	isApp: boolean,
): TrainerView["model"] {
	const [first] = views;
	const otherBase = isApp
		? "different array types or a different strategy. Neither may depend on the node"
		: "different frozen parameters or buffers. They must be the same everywhere, so load them from a file or use a fixed seed";
	for (const [index, { model }] of views.entries())
		for (const key of ["layout", "base"] as const) {
			if (JSON.stringify(model?.[key]) === JSON.stringify(first?.model?.[key])) continue;
			const what =
				key === "layout"
					? "different trainable parameters. Their shapes must not depend on local records, such as the number of classes present"
					: otherBase;
			const message = `The model of ${daemons[index]!.name} has ${what}. The model of ${daemons[0]!.name} was used as the reference.`;
			throw new AlthingError("testnet.models_differ", message, { key });
		}
	return first?.model;
}
