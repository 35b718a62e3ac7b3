/**
 * Finds the mistakes in a bundle that need no records to show, by starting it with an empty folder in their place.
 * Whatever that process prints depends on no record, so every role may read it.
 */
import { mkdir, mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { CodeFailure } from "../api/jobs/codeFailure.ts";
import type { BundlesConfig } from "../config/bundles.ts";
import { removing } from "../files.ts";
import { CODE_INSIDE } from "./sandbox.ts";
import { lastTraceback } from "./traceback.ts";

/** Enough to import PyTorch on a busy machine. */
const TRIAL_MINUTES = 2;
/** Any other error probably comes from the missing records, and would mislead. */
const MISTAKE = /^(Syntax|Indentation|Tab|Import|ModuleNotFound|Name)Error$/;
/** How argparse ends. Its other errors may be about the missing records. */
const USAGE_EXIT_CODE = 2;
const USAGE_MISTAKE = /: error: ((?:unrecognized arguments|the following arguments are required): .*)/;
const MAX_SUMMARY_LENGTH = 300;

/**
 * Returns a sentence on a syntax error, a failed import, an undefined name or an unknown argument, if the code has one
 * before it needs records.
 * @param start runs the code under these settings until it attaches
 */
export async function findMistake(
	config: BundlesConfig,
	name: string,
	start: (config: BundlesConfig) => Promise<unknown>,
): Promise<string | undefined> {
	// A sandbox refuses records that lie in the data directory.
	const parent = await mkdtemp(join(tmpdir(), "althing-no-records-"));
	const empty = join(parent, basename(config.records[name]!));
	await using _removal = removing(parent);
	try {
		await mkdir(empty);
		const startMinutes = Math.min(TRIAL_MINUTES, config.startMinutes);
		await start({ ...config, startMinutes, gpus: [], records: { ...config.records, [name]: empty } });
		return undefined;
	} catch (error) {
		if (!(error instanceof CodeFailure)) return undefined;
		const { output, exitCode } = error.lastWords;
		const [, usage] = (exitCode === USAGE_EXIT_CODE && USAGE_MISTAKE.exec(output)) || [];
		if (usage !== undefined)
			return `When started without any records, the code rejects its arguments: ${usage.slice(0, MAX_SUMMARY_LENGTH)}`;

		const found = lastTraceback(output, [CODE_INSIDE]);
		if (found === undefined || !MISTAKE.test(found.type)) return undefined;
		const [frame] = found.frames;
		const place = frame === undefined ? "" : ` at ${frame.path}:${frame.line}`;
		return `When started without any records, the code fails${place} with ${found.summary.slice(0, MAX_SUMMARY_LENGTH)}`;
	}
}
