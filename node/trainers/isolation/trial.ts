/** Starts the SDK's `althing_node.sandbox` as the code would start, and judges what it finds. Runs none of the code. */

import { readlink } from "node:fs/promises";
import { z } from "zod";
import type { BundlesConfig } from "../../config/bundles.ts";
import { locateShipped } from "../../installation.ts";
import { bubblewrapAdvice, pythonAdvice, readSurroundings } from "./diagnosis.ts";
import { type Advice, Obstacle } from "./obstacle.ts";
import { lineOf, type NodeFiles } from "./sharedFiles.ts";
import { runTool } from "./tools.ts";

const NAMESPACES = ["net", "pid", "ipc", "mnt"];
const CONTAINER = "the command in bundles.container";

const findingsSchema = z.strictObject({
	leaks: z.array(z.string()),
	/** The code's requirements that Python's environment does not meet. */
	unmet: z.array(z.string()),
	/** Why CUDA cannot use exactly one GPU, or null if it can. Absent unless it was tried. */
	cuda: z.string().nullable().optional(),
});
export type Findings = z.infer<typeof findingsSchema>;

/** Names what isolates the code. */
export function toolOf({ container }: BundlesConfig): string {
	return container === undefined ? "bubblewrap" : CONTAINER;
}

/**
 * @param python the command that starts an isolated Python
 * @throws Obstacle if it does not start, or is not isolated
 */
export async function runTrial(
	{ config, directory, secretFiles }: NodeFiles,
	python: readonly string[],
	triesCuda: boolean,
): Promise<Findings> {
	const outside = {
		namespaces: await Promise.all(NAMESPACES.map(namespaceOf)),
		secrets: (await Promise.all([directory, ...secretFiles].map(lineOf))).flat(),
		scratchBytes: config.scratchMiB * 2 ** 20,
		triesCuda,
	};
	const { hasFailed, output } = await runTool(config, [
		...python,
		"-m",
		"althing_node.sandbox",
		JSON.stringify(outside),
	]);
	if (hasFailed) throw new Obstacle(await diagnose(config, output), { output });

	const findings = parseFindings(output);
	if (findings.leaks.length > 0) {
		const remedy =
			config.container === undefined
				? "keep sockets out of bundles.records and bundles.readOnly. In a container with a GPU, set NVIDIA's feature flag disable-ipc-discoverer"
				: "correct the command, as docs/how-to/run-sent-code.md shows. With a GPU, set NVIDIA's feature flag disable-ipc-discoverer";
		throw new Obstacle({ what: `under ${toolOf(config)}, ${findings.leaks.join(", and ")}`, remedy });
	}
	return findings;
}

function namespaceOf(kind: string): Promise<string> {
	return readlink(`/proc/self/ns/${kind}`).catch(() => {
		throw new Obstacle({ what: "its system has no namespaces", remedy: "run the node on Linux" });
	});
}

function parseFindings(output: string): Findings {
	try {
		return findingsSchema.parse(JSON.parse(output));
	} catch {
		const remedy = `install ${locateShipped("sdk/python")}, and remove anything that prints output when Python starts`;
		throw new Obstacle({ what: "the output of the sandbox test cannot be parsed", remedy }, { output });
	}
}

async function diagnose(config: BundlesConfig, output: string): Promise<Advice> {
	const advice = pythonAdvice(output);
	if (advice !== undefined) return advice;
	if (config.container === undefined) return bubblewrapAdvice(output, await readSurroundings(config));
	return {
		what: `${CONTAINER} does not start`,
		remedy: "correct it, and check that the node's user can run it",
	};
}
