/**
 * Refuses a FLARE project whose filters, aggregator or workflow the node would ignore, before a person reviews it. The
 * Python package parses the project in the sandbox, and runs none of it.
 */
import { z } from "zod";
import { AlthingError } from "../../crypto/error.ts";
import type { BundleFile } from "../api/jobs/trainers.ts";
import type { BundlesConfig } from "../config/bundles.ts";
import { type Bundle, badBundle, kindOf, visibleText } from "./bundle.ts";
import { runTool } from "./isolation/tools.ts";
import { BUNDLE_INSIDE, CODE_FOLDER } from "./isolation.ts";
import { readManifest } from "./manifest.ts";

/** The operator's environment may put the code's usual folder on Python's path, so the files are placed below it. */
const UNREVIEWED = "not-reviewed";
const MODULE = "althing_node.flare.job";
/** The submitter chooses the names in a refusal. */
const MAX_REFUSAL_CHARACTERS = 4000;

const verdictSchema = z.strictObject({ refusal: z.string().nullable() });

/** Returns the files that {@link requirePlainFlareJob} needs in the sandbox. Other kinds of code need none. */
export function listFlareFiles(bundle: Bundle): BundleFile[] {
	if (kindOf(bundle) !== "flare") return [];
	return bundle.files.map(({ path, text }) => ({ path: `${UNREVIEWED}/${path}`, text }));
}

/**
 * Does nothing for other kinds of code.
 * @param python the command that starts an isolated Python
 * @throws AlthingError `trainer.bad_bundle`; `trainer.unmet_requirements` if the Python package is too old
 */
export async function requirePlainFlareJob(
	config: BundlesConfig,
	python: readonly string[],
	name: string,
	bundle: Bundle,
): Promise<void> {
	if (kindOf(bundle) !== "flare") return;

	const folder = `${BUNDLE_INSIDE}/${CODE_FOLDER}/${UNREVIEWED}`;
	const { script } = readManifest(bundle).flare!;
	const { hasFailed, output } = await runTool(config, [...python, "-m", MODULE, name, folder, script]);
	if (hasFailed && /No module named '?althing_node\.flare/.test(output))
		throw new AlthingError(
			"trainer.unmet_requirements",
			"the Python package here cannot check a FLARE job for filters. Ask this node's operator to install the package of the node's release",
		);
	if (hasFailed)
		throw badBundle(
			"its FLARE job could not be checked for filters. Send only the files that the script and its job need",
		);

	const { refusal } = verdictSchema.parse(JSON.parse(output));
	if (refusal === null) return;
	const shown = visibleText(refusal.slice(0, MAX_REFUSAL_CHARACTERS));
	throw new AlthingError("trainer.bad_bundle", `${shown}, and restart the node.`);
}
