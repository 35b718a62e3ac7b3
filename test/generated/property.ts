/** Declares the tests that run generated jobs. README.md states the property. */
import { appendFileSync, mkdirSync } from "node:fs";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { Choices, GeneratedJob } from "./generator/jobs.ts";
import { type Variants, WHOLE_TECHNIQUES } from "./generator/variants.ts";
import type { Outcome } from "./runners/outcome.ts";

const REPORTS = new URL("../../reports/", import.meta.url);
/** A technique gets up to this many more jobs, until one of them completes. */
const SPARE_JOBS = 15;
const TIMEOUT_MS_PER_JOB = 60_000;

export interface Sample extends Choices {
	/** The number of jobs of each technique, unless `GENERATED_JOBS` is set. */
	readonly jobs: number;
	/** Is added to the seed, so that samples do not repeat each other. */
	readonly offset: number;
	/** By default, each technique under its name in the catalog. */
	readonly variants?: Variants;
	/** Some of their names. By default, all. */
	readonly only?: readonly string[];
	/** The techniques that the runner can only plan. */
	readonly onlyPlanned?: readonly string[];
}

/** @param run throws if the job violates the property */
export function testGeneratedJobs(sample: Sample, run: (job: GeneratedJob) => Promise<Outcome>): void {
	const jobs = Number(process.env.GENERATED_JOBS ?? sample.jobs);
	const timeout = (jobs + SPARE_JOBS) * TIMEOUT_MS_PER_JOB;
	const chosen = Object.entries(sample.variants ?? WHOLE_TECHNIQUES).filter(
		([name]) => sample.only?.includes(name) ?? true,
	);

	test.for(chosen)("%s", { timeout }, async ([name, generate]) => {
		const arbitrary = generate(sample);
		const wanted = sample.onlyPlanned?.includes(name) ? "planned" : "completed";
		const ends: Outcome["end"][] = [];

		while (ends.length < jobs + (ends.includes(wanted) ? 0 : SPARE_JOBS)) {
			const seed = fc.readConfigureGlobal().seed! + ends.length;
			const job = (await fc.sample(arbitrary, { seed: seed + sample.offset, numRuns: 1 }))[0]!;
			const outcome = await run(job).catch((cause) => {
				throw new Error(`PROPERTY_SEED=${seed} GENERATED_JOBS=1 repeats ${JSON.stringify(job)}`, { cause });
			});
			record({ technique: name, seed: seed + sample.offset, ...outcome });
			ends.push(outcome.end);
		}
		expect(ends).toContain(wanted);
	});
}

function record(line: object): void {
	mkdirSync(REPORTS, { recursive: true });
	appendFileSync(new URL("generated.jsonl", REPORTS), `${JSON.stringify(line)}\n`);
}
