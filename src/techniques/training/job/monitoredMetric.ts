/** The metric that chooses a job's best model. The CLI reads it at its start, so this file loads no schema. */
import { namedMetricKey } from "../evaluation/namedMetricKey.ts";
import type { JobSpec } from "./jobSchema.ts";

export interface Monitored {
	/** As the job file names it. */
	readonly name: string;
	/** Its key among a round's metrics. */
	readonly key: string;
	readonly goal: "lowest" | "highest";
}

/** Returns the metric that a job monitors, or undefined if it keeps no best model. */
export function monitoredMetric({ training }: Pick<JobSpec, "training">): Monitored | undefined {
	const { best = training.patience !== undefined } = training.keep ?? {};
	if (best === false) return undefined;

	const choice = best === true ? { lowest: "loss" } : best;
	const [goal, name] = "lowest" in choice ? ["lowest", choice.lowest] : ["highest", choice.highest];
	const isNamed = Object.hasOwn(training.metrics ?? {}, name);
	return { name, key: isNamed ? namedMetricKey(name) : name, goal } as Monitored;
}

/** Whether a value of the monitored metric beats another. An equal one does not. */
export function improvesOn({ goal }: Monitored, value: number, other: number): boolean {
	return goal === "lowest" ? value < other : value > other;
}
