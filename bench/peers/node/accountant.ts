/**
 * Measures the milliseconds to compute epsilon after each step of a job that spends its whole budget,
 * including setup.
 */
import assert from "node:assert/strict";
import { gaussian, poissonSampled, selfComposed } from "#src/privacy/accounting/events.ts";
import { tightAnswer } from "#src/privacy/budget/statement.ts";
import { readSetting, say } from "./measurement.ts";

type Setting = Record<
	"epsilon" | "delta" | "samplingRate" | "noiseMultiplier" | "steps" | "tolerance",
	number
>;

const { epsilon, delta, samplingRate, noiseMultiplier, steps, tolerance } = readSetting<Setting>();
const beforeMs = performance.now();
const step = poissonSampled(samplingRate, gaussian(noiseMultiplier));
const stated = Array.from(
	{ length: steps },
	(_, done) => tightAnswer({ event: selfComposed(step, done + 1), delta, epsilonLimit: epsilon }).epsilon,
);
const ms = (performance.now() - beforeMs) / steps;
assert.deepEqual(
	stated,
	stated.toSorted((a, b) => a - b),
);
assert(Math.abs(stated.at(-1)! / epsilon - 1) <= tolerance, `Epsilon is ${stated.at(-1)}, not ${epsilon}.`);
say("result", { ms });
