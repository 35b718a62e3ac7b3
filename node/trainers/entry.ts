/** The command line that starts a bundle's code inside its isolation. */
import type { JobCode } from "../../src/jobs/traits.ts";
import { commandLineOptions, sortedArguments } from "../../src/techniques/training/job/scriptArguments.ts";
import type { BundlesConfig } from "../config/bundles.ts";
import { type Bundle, kindOf, SCRIPT } from "./bundle.ts";
import { BUNDLE_INSIDE, CODE_FOLDER, recordsInsideOf } from "./isolation.ts";
import { readManifest, requireDeclared } from "./manifest.ts";

/**
 * Returns Python's arguments that start a bundle.
 * @throws AlthingError as {@link requireDeclared}
 */
export function entryOf(config: BundlesConfig, version: JobCode, bundle: Bundle): string[] {
	requireDeclared(bundle, version.arguments);

	const { name } = version;
	const folder = `${BUNDLE_INSIDE}/${CODE_FOLDER}`;
	const options = commandLineOptions(version.arguments);
	switch (kindOf(bundle)) {
		case "script":
			return [`${folder}/${SCRIPT}`, ...options];
		case "flare": {
			const { script, model } = readManifest(bundle).flare!;
			const adapter = [
				name,
				`${folder}/${script}`,
				...(model ? [`--model=${model}`] : []),
				`--folder=${folder}`,
			];
			return ["-m", "althing_node.flare", ...adapter, "--", ...options];
		}
		case "flower": {
			const own = [
				`data-path=${JSON.stringify(recordsInsideOf(config, name))}`,
				config.flowerNodeConfig ?? [],
			];
			return [
				...["-m", "althing_node.flower", name, folder],
				...own.flat().map((one) => `--node-config=${one}`),
				...sortedArguments(version.arguments).map(
					([key, value]) => `--run-config=${key}=${JSON.stringify(value)}`,
				),
			];
		}
	}
}
