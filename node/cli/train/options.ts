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
export interface DatasetOptions extends Omit<CommonOptions, "format">, ExportOptions, WaitForFlag {
	/** The dataset's name. */
	readonly data: string;
	/** The job's name. */
	readonly name?: string | undefined;
	/** Train with the other members. */
	readonly federation?: true | undefined;
	readonly sitesPerPerson?: number | undefined;
}

/** The options for a file. */
export interface TrainOptions extends Omit<FileOptions, "format">, ExportOptions, Grounds {
	/** False for `--no-prompt`. */
	readonly prompt?: boolean | undefined;
}

/** Returns the options that a file and a dataset have in common, as `train.plan` and `train.start` take them. */
export function wantedOf(options: CommonOptions) {
	const { epsilon, delta, label, model, hidden, format, where, derive, features, rounds, rowsPerPerson } =
		options;
	const cohort = { where: where?.slice(), derive: derive?.slice(), features: features?.slice() };
	return { epsilon, delta, label, model, hidden, format, rounds, rowsPerPerson, ...cohort };
}
