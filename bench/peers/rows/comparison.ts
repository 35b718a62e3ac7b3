/** The interface of one workload that Althing and the other systems all run. */
import type { Environment } from "../installation.ts";
import type { Primitives } from "../limits.ts";
import type { Runner } from "../runner.ts";
import type { Row } from "../table.ts";

export interface Comparison {
	readonly needs: readonly Environment[];
	measure(run: {
		readonly runner: Runner;
		readonly machine: Primitives;
		/** Whether to run a smaller workload, to check the setup. */
		readonly isShort: boolean;
	}): Promise<Row[]>;
}
