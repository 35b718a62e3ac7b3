/** The options of `althing train`. */

import type { ModelFormat } from "../../api/jobs/models.ts";
import type { TrainOptions as FileOptions } from "../../training/options.ts";
import type { Grounds } from "../data/statement/flags.ts";
import type { WaitForFlag } from "../jobs/waitForOption.ts";

export interface ExportOptions {
	readonly format: ModelFormat;
	readonly output: string;
	readonly force: boolean;
}

export interface TrainOptions
	extends Omit<FileOptions, "format" | "label" | "delta" | "person">,
		ExportOptions,
		Grounds,
		WaitForFlag {
	/** The registered dataset to train on, instead of a file. */
	readonly data?: string | undefined;
	readonly label?: string | undefined;
	/** False for `--no-person`. */
	readonly person?: string | false | undefined;
	readonly delta?: number | undefined;
	/** Propose a file without asking. */
	readonly yes?: boolean | undefined;
	/** False for `--no-prompt`. */
	readonly prompt?: boolean | undefined;
}
