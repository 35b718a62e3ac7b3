/** Formats presets, and the terms that follow from a federation's rules. */
import type { Rules } from "#protocols/federation/charter/rules.ts";
import { PRESET_NAMES, PRESETS } from "../../federation/rules/presets.ts";
import { termsOf } from "../../federation/rules/terms.ts";
import { fields } from "../common/text.ts";

export const OWN_POLICY =
	"The rules never loosen a member's own policy or budgets. By default, a person approves each job that another member proposes.";

export function termsText(rules: Rules): string {
	const { allows, givesUp } = termsOf(rules);
	const items = (sentences: readonly string[]) => sentences.map((sentence) => `  - ${sentence}`);
	return ["Allows:", ...items(allows), "Gives up:", ...items(givesUp)].join("\n");
}

export function presetsText(): string {
	return fields(PRESET_NAMES.map((name) => [`  ${name}`, PRESETS[name].summary]));
}
