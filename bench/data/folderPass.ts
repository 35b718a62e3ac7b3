/** One pass of the `folders` benchmark, in its own process so that the peak memory is its own. */

import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { schemaFrom } from "../../node/data/declarations.ts";
import { DataStreams } from "../../node/data/streaming/streams.ts";
import { checkAnyJob, resolveSpecification } from "../../src/catalog/specification.ts";
import { disableTelemetry } from "../../src/learning/engine/telemetry.ts";
import type { ResolvedJobSpec } from "../../src/techniques/training/job/jobSpec.ts";

export interface FolderOrder {
	readonly path: string;
	readonly pass: "registration" | "query" | "evaluation";
	readonly cores: number;
	readonly features: readonly string[];
}

export interface FolderFigures {
	readonly seconds: number;
	readonly cpuSeconds: number;
	readonly peakMiB: number;
	readonly result: string;
}

async function run(streams: DataStreams, { path, pass, cores, features }: FolderOrder): Promise<string> {
	const columns = Object.fromEntries(features.map((name) => [name, { kind: "number", bounds: [0, 1] }]));
	const description = schemaFrom({
		name: "bench",
		label: { kind: "class", column: "y", classes: ["a", "b"] },
		features: { scale: "unit", columns },
	});
	const settings = { batchMemoryMiB: 256, engineMemoryMiB: 256, engineThreads: 1, parallelFiles: cores };
	const key = new Uint8Array(32);
	const common = { description, settings, splitKey: key };
	const registered = join(path, "_registered.json");
	if (pass === "registration") {
		const { location, trainingRows, heldOutRows, content } = await streams.survey({
			...common,
			split: "occurrences",
			sketchKey: key,
			location: { kind: "file", path },
		});
		await writeFile(registered, JSON.stringify({ location, trainingRows, heldOutRows }));
		return content;
	}
	// No two rows are identical.
	const set = { ...common, split: "cells", ...JSON.parse(await readFile(registered, "utf8")) };
	if (pass === "query") {
		const query = { kind: "sum", column: features[0], bounds: [0, 1], where: [], privacy: { epsilon: 1 } };
		return (await streams.sums(set, query as never)).join();
	}
	const job = checkAnyJob({
		name: "bench",
		data: { set: "bench" },
		technique: "federated_learning",
		model: { kind: "logistic_regression" },
		training: { algorithm: "fedsgd", rounds: 1 },
		privacy: { mechanism: "none" },
	});
	const spec = resolveSpecification(job, description) as ResolvedJobSpec;
	const parameters = Float32Array.from({ length: features.length + 1 }, (_, i) => Math.sin(i));
	const shape = {
		classes: 2,
		bounds: [0, 1],
		scoreBins: 64,
		groups: 0,
		sites: 0,
		hasReference: false,
	} as const;
	return (
		await streams.tally(set, { models: [{ spec, parameters }], by: undefined, shape, site: -1 })
	).join();
}

disableTelemetry();
// Sampled, because Linux counts the parent's memory in a child's `maxRSS`.
let peakBytes = 0;
setInterval(() => {
	peakBytes = Math.max(peakBytes, process.memoryUsage.rss());
}, 20).unref();
const streams = new DataStreams();
const [startMs, before] = [performance.now(), process.cpuUsage()];
const result = await run(streams, JSON.parse(process.argv[2]!));
const { user, system } = process.cpuUsage(before);
const figures: FolderFigures = {
	seconds: (performance.now() - startMs) / 1000,
	cpuSeconds: (user + system) / 1e6,
	peakMiB: peakBytes / 2 ** 20,
	result,
};
process.stdout.write(JSON.stringify(figures));
void streams.stop();
