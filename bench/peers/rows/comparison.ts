/** The interface of one workload that Althing and the other systems all run. */
import type { Environment } from "../installation.ts";
import type { Primitives } from "../limits.ts";
import type { Links } from "../links.ts";
import type { Runner } from "../runner.ts";
import type { Row } from "../table.ts";

/** What the command line changes in the rows of large models. */
export interface Variation {
	readonly parameters?: number | undefined;
	readonly megabitsPerSecond?: number | undefined;
	/** The job's `robustness.mode`. */
	readonly robustness?: string | undefined;
	/** The only side to run. */
	readonly side?: string | undefined;
}

export interface Conditions {
	readonly runner: Runner;
	readonly machine: Primitives;
	/** Whether to run a smaller workload, to check the setup. */
	readonly isShort: boolean;
	/** The number of timed rounds of a sustained job. */
	readonly rounds: number;
	readonly variation: Variation;
}

export interface Comparison {
	readonly needs: readonly Environment[];
	/** The emulated links that it uses, which are checked beforehand. */
	readonly links?: Links;
	/** Set if `--rounds` does not apply. */
	readonly timedRounds?: number;
	measure(conditions: Conditions): Promise<Row[]>;
}
