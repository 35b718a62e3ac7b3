/** What a caller asks of a training. */

import type { StatedFormats } from "../../src/data/features/columnFormat.ts";
import type { EmbeddedColumn } from "../../src/data/features/embeddedColumns.ts";
import type { ModelFormat } from "../api/jobs/models.ts";
import type { CohortOptions } from "./derivationArguments.ts";
import type { ModelFlags } from "./models.ts";

/** Without noise, a value or a range that fewer records or persons hold is not named, whatever the charter allows. */
export const MIN_NAMED_UNITS = 10;
/**
 * The share of a file's labels that may be unknown or unreadable, at the proposer and at every other member. Those records
 * are left out with a warning. A larger share usually means that a class is spelled differently.
 */
export const MAX_STRAY_LABEL_SHARE = 0.02;

export interface CommonOptions extends CohortOptions, ModelFlags {
	/** The format that the model will be exported in, which may hold only some kinds of model. */
	readonly format?: ModelFormat | undefined;
	readonly rounds?: number | undefined;
	/** Column that the model predicts, from the records or derived. */
	readonly label?: string | undefined;
	readonly features?: readonly string[] | undefined;
	readonly rowsPerPerson?: number | undefined;
	/** The total epsilon of the command. Absent with `exact`. */
	readonly epsilon?: number | undefined;
	/** Train without noise. */
	readonly exact?: boolean | undefined;
	/** With `exact` and `federation`, also validate by leaving out each organization in turn. */
	readonly leaveSitesOut?: boolean | undefined;
	/** For a survival model: the time column, the event column or `COLUMN=VALUE`, and the times to predict risks at. */
	readonly time?: string | undefined;
	readonly event?: string | undefined;
	readonly horizons?: readonly number[] | undefined;
	readonly delta?: number | undefined;
	/** Train with the other members. */
	readonly federation?: boolean | undefined;
	/** The job's name. */
	readonly name?: string | undefined;
	readonly sitesPerPerson?: number | undefined;
	/** About how many records, or persons, all members have together. */
	readonly expectedRecords?: number | undefined;
}

/** The options for a file. */
export interface TrainOptions extends CommonOptions, StatedFormats {
	/** For a survival model, the event column, which is measured as a label of classes. */
	readonly label: string;
	readonly delta: number;
	/** The column that identifies persons. It makes the person the unit of privacy. */
	readonly person?: string | undefined;
	/** Stream the file regardless of its size. */
	readonly stream?: boolean | undefined;
	/** The name of a stated schema: a catalog name or a YAML file. */
	readonly description?: string | undefined;
	/** The name of a YAML file that maps the file's names, units and codes to `description`. */
	readonly mapping?: string | undefined;
	/** Public bounds, each written like `age=0,110`. */
	readonly bounds?: readonly string[] | undefined;
	/** Declarations of the form `ward=east,west`. */
	readonly categories?: readonly string[] | undefined;
	readonly ignore?: readonly string[] | undefined;
	/** The columns of `--text` and `--image`, with their encoders. */
	readonly embedded?: readonly EmbeddedColumn[] | undefined;
	readonly sheet?: string | undefined;
	/** Keep rows that look like totals or notes. */
	readonly accept?: boolean | undefined;
	/** The line that holds the column names, counted from 1. */
	readonly headerLine?: number | undefined;
}

export type PrivateOptions = TrainOptions & { readonly epsilon: number };

/** Whether a training has differential privacy. */
export function isPrivate(options: TrainOptions): options is PrivateOptions {
	return options.epsilon !== undefined;
}
