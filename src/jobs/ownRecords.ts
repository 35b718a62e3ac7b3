/** The facts about a local dataset from which a technique decides whether this organization can run a job. */

import type { DatasetSchema } from "../data/schema.ts";

/** A dataset registered at this organization. Its sizes are public upper bounds, not exact counts. */
export interface OwnRecords {
	readonly trainingRows: number;
	readonly heldOutRows: number;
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
