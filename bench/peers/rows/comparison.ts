/** The interface of one workload that Althing and the other systems all run. */
import type { Environment } from "../installation.ts";
import type { Primitives } from "../limits.ts";
import type { Links } from "../links.ts";
import type { Runner } from "../runner.ts";
import type { Row } from "../table.ts";

export interface Conditions {
	readonly runner: Runner;
	readonly machine: Primitives;
	/** Whether to run a smaller workload, to check the setup. */
	readonly isShort: boolean;
	/** The number of timed rounds of a sustained job. */
	readonly rounds: number;
}

export interface Comparison {
	readonly needs: readonly Environment[];
	/** The emulated links that it uses, which are checked beforehand. */
	readonly links?: Links;
	measure(conditions: Conditions): Promise<Row[]>;
}
