/** The facts about a local dataset from which a technique decides whether this organization can run a job. */

import type { DatasetSchema } from "../data/schema.ts";

/** A dataset registered at this organization. Its sizes are public upper bounds, not exact counts. */
export interface OwnRecords {
	/** The public sizes of both parts. They count persons if the schema names a person. */
	readonly trainingRows: number;
	readonly heldOutRows: number;
	/**
	 * If the schema names a person, the rounded number of rows. One person can change it, so only a job without DP may
	 * use it, and must disclose it. The memory estimate of any job uses its next power of two.
	 */
	readonly publicRows?: number | undefined;
	/** Whether its kind of split would put identical rows in one round of a cycle. Only admission sets it. */
	readonly keepsCopiesTogether?: boolean;
	readonly description: DatasetSchema;
	/** The names of the feature columns in its file. */
	readonly columns?: readonly string[];
	/** Whether this organization submitted the job. */
	readonly submitted: boolean;
	/** This organization's peer id. */
	readonly peer?: string;
}

/** Why a dataset does not fit a job. The other members see the reason. */
export interface Unfit {
	readonly code: string;
	readonly reason: string;
}
