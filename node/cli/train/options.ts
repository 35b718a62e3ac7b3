/** The options of `althing train`. */

import type { ModelFormat } from "../../api/jobs/models.ts";
import type { CommonOptions, TrainOptions as FileOptions } from "../../training/options.ts";
import type { Grounds } from "../data/statement/flags.ts";
import type { WaitForFlag } from "../jobs/waitForOption.ts";

export interface ExportOptions {
	readonly format: ModelFormat;
	readonly output: string;
	readonly force: boolean;
}

/** The options for a registered dataset. */
export interface DatasetOptions extends CommonOptions, ExportOptions, WaitForFlag {
	/** The dataset's name. */
	readonly data: string;
	/** Train with the other members. */
	readonly federation?: true | undefined;
	readonly sitesPerPerson?: number | undefined;
}

/** The options for a file. */
export interface TrainOptions extends FileOptions, ExportOptions, Grounds {
	/** False for `--no-prompt`. */
	readonly prompt?: boolean | undefined;
}
