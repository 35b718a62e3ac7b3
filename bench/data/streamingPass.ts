/**
 * Runs one pass of the streaming benchmark in a fresh process, so that earlier passes do not affect its
 * memory: `node streamingPass.ts '{"path": ..., ...}'` prints a {@link PassFigures}.
 */

import type { StreamedLocation } from "../../node/data/sources/location.ts";
import { openLocation } from "../../node/data/sources/openLocation.ts";
import { surveySet } from "../../node/data/streaming/surveySet.ts";
import { ShuffleWindow } from "../../src/data/batches/shuffleWindow.ts";
import { passOver, type StepSampling } from "../../src/data/batches/streamedPass.ts";
import type { DatasetSchema } from "../../src/data/schema.ts";
import { trainOverEpochs } from "../../src/learning/localTraining.ts";
import { initialParameters, softmaxRegression } from "../../src/learning/model.ts";
import { createTrainer } from "../../src/learning/trainer.ts";
import { RandomWords } from "../../src/privacy/samplers/randomWords.ts";
import { HELD_OUT_FRACTION } from "../../src/techniques/training/local/localData.ts";

const SAMPLE_MS = 250;

export interface PassOrder {
	readonly location: StreamedLocation;
	readonly rows: number;
	readonly features: number;
	readonly settings: {
		readonly batchMemoryMiB: number;
		readonly engineMemoryMiB: number;
		readonly engineThreads: number;
	};
	/**
	 * Collects the batches for a number of steps, counts all records, or trains one epoch with a shuffle
	 * window.
	 */
	readonly wanted:
		| { readonly kind: "poisson"; readonly sampling: StepSampling; readonly steps: number }
		| { readonly kind: "survey" }
		| { readonly kind: "epoch"; readonly windowRows: number; readonly batchRows: number };
}

export interface PassFigures {
	readonly seconds: number;
	readonly cpuSeconds: number;
	/** Resident MiB of the process every quarter of a second, and before the pass. */
	readonly resident: readonly number[];
}

/** Returns the schema of the records that streamingFile.ts writes. */
function describedAs(features: number): DatasetSchema {
	return {
		name: "streaming-bench",
		label: { kind: "class", column: "label", classes: Array.from({ length: 10 }, (_, i) => String(i)) },
		features: { count: features, bounds: [0, 16], scale: "unit" },
	};
}

async function pass({ location, rows, features, settings, wanted }: PassOrder): Promise<void> {
	const description = describedAs(features);
	const splitKey = new Uint8Array(32);
	if (wanted.kind === "survey") {
		// All passes of a registration: the file's structure, its formats, and its records.
		const file = "path" in location ? ({ kind: "file", path: location.path } as const) : location;
		const set = {
			location: file,
			description,
			splitKey,
			split: "occurrences",
			settings,
			sketchKey: splitKey,
		} as const;
		await surveySet(set, new AbortController().signal);
		return;
	}
	const source = await openLocation(location, description, settings, { raw: false, cells: true });
	const request = {
		source,
		description,
		splitKey,
		heldOutFraction: HELD_OUT_FRACTION,
		split: "cells",
		knownRows: rows,
	} as const;
	try {
		switch (wanted.kind) {
			case "poisson": {
				const { sampling, steps } = wanted;
				await passOver({ ...request, plan: { sampling, first: 0, steps } });
				return;
			}
			case "epoch": {
				const model = softmaxRegression(features, 10);
				const trainer = await createTrainer({ model });
				const start = initialParameters(model, new Uint8Array(32));
				const { windowRows, batchRows } = wanted;
				const rule = { learningRate: 0.1, epochs: 1, batchSize: batchRows };
				await trainOverEpochs(trainer, start, rule, async (_epoch, take) => {
					const window = new ShuffleWindow({ windowRows, batchRows, width: features }, take);
					await passOver({
						...request,
						partsBy: new RandomWords(),
						every: [{ part: "train", rows: 2048, take: (block) => window.add(block) }],
					});
					await window.end();
				});
				await trainer.dispose();
			}
		}
	} finally {
		await source.close();
	}
}

const order = JSON.parse(process.argv[2] ?? "{}") as PassOrder;
const mib = () => Math.round(process.memoryUsage.rss() / 2 ** 20);
const resident = [mib()];
const timer = setInterval(() => resident.push(mib()), SAMPLE_MS);
const before = process.cpuUsage();
const startMs = performance.now();
await pass(order);
const { user, system } = process.cpuUsage(before);
clearInterval(timer);
const figures: PassFigures = {
	seconds: (performance.now() - startMs) / 1000,
	cpuSeconds: (user + system) / 1e6,
	resident,
};
process.stdout.write(JSON.stringify(figures));
