/** The interface of a form: one way to wrap the self-contained directory, such as an archive or a system package. */

export const ARCHITECTURES = ["x64", "arm64"] as const;
/** A processor, as in `process.arch`. */
export type Architecture = (typeof ARCHITECTURES)[number];

export interface FormInput {
	/**
	 * The assembled directory, `.../althing-VERSION-linux-ARCH`. It has no symbolic links, and its modes are 755 and 644.
	 * All forms share it, so none may change it.
	 */
	readonly directory: string;
	/** As in package.json, such as `0.5.0-dev.0`. */
	readonly version: string;
	readonly arch: Architecture;
	/** The time to record in archives, so that the same sources give the same bytes. */
	readonly modifiedAt: Date;
	/** Whether to compress at the fastest level, for development and tests. */
	readonly fast: boolean;
	/** The folder for the finished files. It already holds those of other forms. */
	readonly output: string;
	/** An empty folder, which is removed afterwards. */
	readonly scratch: string;
}

export interface Form {
	/** Returns one sentence for each program that is missing, with the way to install it. Runs before the build. */
	findMissingTools(): string[];
	/** Writes the form's files for one architecture into `output`. */
	build(input: FormInput): Promise<void>;
}
