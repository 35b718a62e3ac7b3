/**
 * The part of `althing doctor` for sent code. The node runs it, because its unit or container decides what works, and
 * an operator's shell has neither.
 */

import type { DoctorReport } from "../api/operations/node.ts";
import { removing } from "../files.ts";
import { locateShipped } from "../installation.ts";
import { Obstacle } from "../trainers/isolation/obstacle.ts";
import type { NodeFiles } from "../trainers/isolation/sharedFiles.ts";
import { runTrial, toolOf } from "../trainers/isolation/trial.ts";
import { preparePython } from "../trainers/isolation.ts";
import { unpack } from "../trainers/sandbox.ts";

type Check = DoctorReport["checks"][number];

/**
 * Tries the isolation of each trainer, and then CUDA on each GPU. Runs no sent code.
 * @param isForOperator whether the checks may have paths and a tool's output
 */
export async function isolationChecks(files: NodeFiles, isForOperator: boolean): Promise<Check[]> {
	const { records, gpus } = files.config;
	const trainers = Object.keys(records);
	const attempt = (name: string, check: Promise<Omit<Check, "name">>) =>
		check.then(
			(found): Check => ({ name, ...found }),
			(error: unknown) => failure(name, error, isForOperator),
		);

	const checks: Check[] = [];
	for (const trainer of trainers)
		checks.push(await attempt(`sent code ${trainer}`, tryTrainer(files, trainer)));

	const working = trainers.find((_, place) => checks[place]!.state === "ok");
	if (working === undefined) return checks;
	for (const [place, gpu] of gpus.entries())
		checks.push(await attempt(`GPU ${isForOperator ? gpu : place}`, tryGpu(files, working, gpu)));
	return checks;
}

async function tryTrainer(files: NodeFiles, trainer: string): Promise<Omit<Check, "name">> {
	const { config } = files;
	// A container's command cannot do without its `{gpu}`.
	await tryIsolation(files, trainer, config.container && config.gpus[0], false);
	return { state: "ok", detail: `isolated by ${toolOf(config)}` };
}

async function tryGpu(files: NodeFiles, trainer: string, gpu: string): Promise<Omit<Check, "name">> {
	const { cuda } = await tryIsolation(files, trainer, gpu, true);
	if (cuda === null) return { state: "ok", detail: "CUDA starts in the sandbox, and finds this GPU alone" };
	if (cuda === undefined) {
		const remedy = `install ${locateShipped("sdk/python")} with the Python in bundles.python`;
		return { state: "warning", detail: "this version of althing-node cannot try CUDA", remedy };
	}
	return {
		state: "failed",
		detail: `in the sandbox, ${cuda}`,
		remedy:
			"check that nvidia-smi works for the node's user. Add the driver's libraries to bundles.readOnly if they are outside /usr, or else use bundles.container",
	};
}

async function tryIsolation(files: NodeFiles, trainer: string, gpu: string | undefined, triesCuda: boolean) {
	const folder = await unpack(files.directory, { files: [] });
	await using _removal = removing(folder);
	return await runTrial(files, await preparePython(files, trainer, folder, gpu), triesCuda);
}

function failure(name: string, error: unknown, isForOperator: boolean): Check {
	// Such as a full disk, which another check explains.
	if (!(error instanceof Obstacle))
		return {
			name,
			state: "failed",
			detail: `the trial cannot be prepared${isForOperator ? ` (${error})` : ""}`,
		};

	const { what, remedy, path, output } = error.explain();
	const evidence = isForOperator ? [path, output?.split("\n").at(-1)].filter(Boolean).join(": ") : "";
	return { name, state: "failed", detail: evidence === "" ? what : `${what} (${evidence})`, remedy };
}
