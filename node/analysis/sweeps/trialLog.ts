/**
 * JSON Lines log of finished trials, from which an interrupted sweep resumes. A torn or lost line only
 * repeats its trial, so appends are not synced.
 */
import { appendFileSync, readFileSync } from "node:fs";
import { z } from "zod";
import { unlessThrown } from "#crypto/error.ts";
import type { TrialResult } from "#src/analysis/sweeps/sweep.ts";
import type { TrialTask } from "#src/analysis/sweeps/trialMeter.ts";

const lineSchema = z.object({
	key: z.string(),
	result: z.union([
		z.strictObject({ refusal: z.string() }),
		z.strictObject({
			epsilon: z.number().positive().optional(),
			noiseMultiplier: z.number().optional(),
			diverged: z.boolean(),
			measures: z.record(z.string(), z.number()),
		}),
	]),
});

export class TrialLog {
	readonly #path: string;
	readonly #results = new Map<string, TrialResult>();

	/** Creates the file if it does not exist. */
	constructor(path: string) {
		this.#path = path;
		const lines = readFileSync(path, { encoding: "utf8", flag: "a+" }).split("\n");
		// Ends a torn line, which would otherwise corrupt the next one.
		if (lines.at(-1) !== "") appendFileSync(path, "\n");
		for (const line of lines) {
			const entry = unlessThrown(() => lineSchema.parse(JSON.parse(line)));
			if (entry !== undefined) this.#results.set(entry.key, entry.result);
		}
	}

	get(key: string): TrialResult | undefined {
		return this.#results.get(key);
	}

	/** Appends a result. The job, setting and seed are included only for readers of the file. */
	add(key: string, { job, setting, seed }: TrialTask, result: TrialResult): void {
		appendFileSync(this.#path, `${JSON.stringify({ job: job.name, setting, seed, result, key })}\n`);
		this.#results.set(key, result);
	}
}
