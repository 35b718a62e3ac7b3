/** What `testnet --flower` and `testnet --flare` add to a run of a trainer: working folders, results and next steps. */
import { copyFile, mkdir, mkdtemp, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, join, resolve } from "node:path";
import { AlthingError } from "../../crypto/error.ts";
import { printable } from "../../node/cli/common/text.ts";
import { exportModel } from "../../node/cli/models/modelExport.ts";
import { locateShipped } from "../../node/installation.ts";
import { filesIn } from "../../node/trainers/codeFolder.ts";
import { quoteForShell } from "../../src/shell.ts";
import type { Daemon } from "../daemon.ts";
import type { Reporter } from "../reporter.ts";
import { type AppProject, buildAppCommand, isWithin } from "./appProject.ts";
import { copyFiles, listWritten, mirrorProject, planMirror, stampFiles } from "./workFolder.ts";

const GUIDE = "docs/how-to/from-flower-or-flare.md";
/** The default of `policy.maximumParameters`, which the testnet lifts for an app. */
const USUAL_MAX_PARAMETERS = 30_000_000;
const NAMED_FILES = 3;

export class OwnApp {
	readonly project: AppProject;
	readonly #skipped: readonly string[];
	#out: string | undefined;
	#projectStamps = new Map<string, number>();
	/** Each node's working folder, with its files before the app has started. */
	#works: { readonly folder: string; readonly stamps: Map<string, number> }[] = [];
	#written: string[] = [];

	/** @param skipped absolute paths that the working folders do not get from the project */
	constructor(project: AppProject, out: string | undefined, skipped: readonly string[]) {
		this.project = project;
		this.#out = out && resolve(out);
		this.#skipped = skipped;
	}

	/** Fills the nodes' working folders. */
	async prepare(folders: readonly string[], reporter: Reporter): Promise<void> {
		const { folder: project, nodes, statedNodes = nodes } = this.project;
		if (statedNodes !== nodes) {
			const notice = `The project specifies ${statedNodes} clients, but the testnet runs it with ${nodes}. Use --nodes to change the number.`;
			reporter.say("notice", notice, { notice }, "notable");
		}
		const files = await planMirror(project, this.#skipped);
		this.#works = await Promise.all(
			folders.map(async (folder) => {
				await mirrorProject(project, files, folder);
				return { folder, stamps: await stampFiles(folder) };
			}),
		);
		this.#projectStamps = await stampFiles(project);
	}

	/**
	 * Returns the folder that a node approves in place of the project. Approving the project would delete its bytecode,
	 * and would fail for one that holds its data or saves files beside its code.
	 */
	async writeStandIn(home: string): Promise<string> {
		const folder = join(home, "code");
		await mkdir(folder);
		await writeFile(join(folder, "project.txt"), `${this.project.target}\n`);
		return folder;
	}

	/** Exports the global model, before the app's own last steps can fail. */
	async saveModel({ client }: Daemon, job: string, reporter: Reporter): Promise<void> {
		this.#out ??= await mkdtemp(join(tmpdir(), `althing-${this.project.name}-`));
		const request = {
			job,
			format: "safetensors",
			directory: this.#out,
			replace: false,
			personal: false,
		} as const;
		const files = (await exportModel(client, request)).map(({ path }) => path);
		const model = files.find((path) => path.endsWith(".safetensors"));
		reporter.say("model.saved", `Saved the model as ${model}`, { model, files }, "good");
	}

	/** Keeps each node's output and the files that the app has written there. @param logs one for each node */
	async saveFiles(daemons: readonly Daemon[], logs: readonly string[]): Promise<void> {
		for (const [index, { folder, stamps }] of this.#works.entries()) {
			const to = join(this.#out!, daemons[index]!.name);
			const written = await listWritten(folder, stamps);
			await mkdir(to, { recursive: true });
			await copyFile(logs[index]!, join(to, "trainer.log"));
			await copyFiles(folder, written, to);
			if (index === 0) this.#written = written;
		}
	}

	/** Says where the results are, and how to run the project on real nodes. */
	async sayNextSteps([first]: readonly Daemon[], parameters: number, reporter: Reporter): Promise<void> {
		const { name, folder } = this.project;
		const [, ...adapter] = buildAppCommand(this.project, 0);
		const commands = [
			`althing trainer add ${name} ${quoteForShell(folder)}`,
			`python ${adapter.map(quoteForShell).join(" ")} &`,
			`althing data add ${name} trainer://${name} --records COUNT`,
		];
		const job = [
			`name: ${name}`,
			"technique: federated_learning",
			`data: { set: ${name} }`,
			`model: { kind: trainer, name: ${name} }`,
			"privacy: { mechanism: none }",
		];
		const warnings = await this.#listObstacles(parameters);
		const written =
			this.#written.length === 0 ? "" : `, and the files that it wrote: ${listSome(this.#written)}`;
		const lines = [
			"",
			`The model and its card are in ${this.#out}`,
			`The subfolder ${first!.name} has that node's output${written}.`,
			"",
			"On real nodes, each organization runs this from the folder with its data, with its own options and",
			"its number of training records:",
			"",
			...commands.map((command) => `  ${command}`),
			"",
			"One of them submits this with `althing job submit job.yaml`, and the others approve it:",
			"",
			...job.map((line) => `  ${line}`),
			"",
			...warnings.map((warning) => `Note: ${warning}`),
			`The guide is ${locateShipped(GUIDE)}`,
		];
		reporter.say("app.finished", lines.join("\n"), { out: this.#out, commands, warnings });
	}

	/** Lists what the testnet allows and a real node would not. */
	async #listObstacles(parameters: number): Promise<string[]> {
		const { folder } = this.project;
		const obstacles: string[] = [];
		const changed = await listWritten(folder, this.#projectStamps);
		if (changed.length > 0)
			obstacles.push(
				`The project's folder changed during the run (${listSome(changed)}). A real node stops when approved code changes, so let the project write elsewhere.`,
			);
		const above = (process.env.PYTHONPATH ?? "")
			.split(delimiter)
			.find((path) => path !== "" && resolve(path) !== folder && isWithin(folder, resolve(path)));
		if (above !== undefined)
			obstacles.push(
				`PYTHONPATH has ${above}. An approval covers only the project's folder, and not the modules that it imports from there.${this.project.framework === "flare" ? " Pass that path with --folder instead." : ""}`,
			);
		await filesIn(folder, "").catch((error: unknown) => {
			if (!(error instanceof AlthingError)) throw error;
			obstacles.push(error.message);
		});
		if (parameters > USUAL_MAX_PARAMETERS)
			obstacles.push(
				`For a model of this size, real nodes need policy.maximumParameters of at least ${parameters} in node.yaml, and perhaps a larger policy.maximumMemoryMiB.`,
			);
		return obstacles;
	}
}

function listSome(paths: readonly string[]): string {
	const others = paths.length - NAMED_FILES;
	return printable(paths.slice(0, NAMED_FILES).join(", ")) + (others > 0 ? ` and ${others} more` : "");
}
