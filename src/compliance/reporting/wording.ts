/**
 * Chooses a report's texts by the wording version in its recipe. A report is verified by regenerating it byte for byte,
 * so a recipe without `wording` must yield the first wording: the tables of firstWording.ts, and the earlier texts
 * passed to `phrased` and `reworded`. Changing any text of a report, including a finding, requires a new version.
 */
import type { Assessment, CheckResult, ControlResult } from "../assessment.ts";
import { CHECKS, type CheckId } from "../checks/allChecks.ts";
import type { Phrasing } from "../checks/check.ts";
import { FIRST_CHECKS, FIRST_CONTROLS, FIRST_PHRASES } from "./firstWording.ts";
import type { Recipe } from "./recipe.ts";

export function phrasingOf({ wording }: Pick<Recipe, "wording">): Phrasing {
	return wording === undefined ? "earlier" : "current";
}

/** Returns `current`, or `earlier` in the first wording. */
export function phrased(recipe: Recipe, current: string, earlier: string): string {
	return phrasingOf(recipe) === "current" ? current : earlier;
}

/** Returns `current`, or the named phrase of the first wording. */
export function worded(recipe: Recipe, phrase: keyof typeof FIRST_PHRASES, current: string): string {
	return phrased(recipe, current, FIRST_PHRASES[phrase]);
}

/**
 * Spells "dataset" as the recipe's wording does.
 * @param fixedText must not contain any text from the log
 */
export function spelled(recipe: Recipe, fixedText: string): string {
	return phrased(recipe, fixedText, respelled(fixedText));
}

/** Returns the assessment in the recipe's wording. Outcomes and citations do not change. */
export function wordedAssessment(recipe: Recipe, assessment: Assessment): Assessment {
	if (phrasingOf(recipe) === "current") return assessment;
	const laws = assessment.laws.map((law) => ({ ...law, controls: law.controls.map(firstControl) }));
	return { ...assessment, laws };
}

function firstControl(control: ControlResult): ControlResult {
	return { ...control, ...FIRST_CONTROLS[control.id], checks: control.checks.map(firstCheck) };
}

/** Only the finding `none` is a fixed text. Other findings may contain user-chosen names. */
function firstCheck(check: CheckResult): CheckResult {
	const id = check.id as CheckId;
	const { text = respelled(check.text), none = respelled(check.finding) } = FIRST_CHECKS[id] ?? {};
	return { ...check, text, finding: check.finding === CHECKS[id].none ? none : check.finding };
}

function respelled(fixedText: string): string {
	return fixedText.replace(/([Dd]ata)set/g, "$1 set");
}
