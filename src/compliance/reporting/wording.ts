/**
 * Chooses a report's texts by the wording version in its recipe (../wordings.ts). A recipe without `wording` has the
 * first. Earlier texts are in firstWording.ts and secondWording.ts, or are passed to `phrased` and `revised`.
 */
import type { Assessment, CheckResult, ControlResult, LawResult } from "../assessment.ts";
import { CHECKS, type CheckId } from "../checks/allChecks.ts";
import { PLAIN_WORDING, textIn, type Wording } from "../wordings.ts";
import { FIRST_CHECKS, FIRST_CONTROLS, FIRST_PHRASES } from "./firstWording.ts";
import type { Recipe } from "./recipe.ts";
import { SECOND_CATALOG_VERSIONS, SECOND_CONTROLS } from "./secondWording.ts";

export function wordingOf({ wording }: Pick<Recipe, "wording">): Wording {
	return wording ?? 1;
}

/** Returns `current`, or `earlier` in the first two wordings. */
export function revised<Value>(recipe: Recipe, current: Value, earlier: Value): Value {
	return wordingOf(recipe) >= PLAIN_WORDING ? current : earlier;
}

/** The text of an empty section or table. */
export function noneRecorded(recipe: Recipe): string {
	return revised(recipe, "The log records none in scope.", "None recorded.");
}

/** Returns `later`, or `first` in the first wording. */
export function phrased(recipe: Recipe, later: string, first: string): string {
	return wordingOf(recipe) === 1 ? first : later;
}

/** Returns `later`, or the named phrase of the first wording. */
export function worded(recipe: Recipe, phrase: keyof typeof FIRST_PHRASES, later: string): string {
	return phrased(recipe, later, FIRST_PHRASES[phrase]);
}

/**
 * Spells "dataset" as the recipe's wording does.
 * @param fixedText must not contain any text from the log
 */
export function spelled(recipe: Recipe, fixedText: string): string {
	return phrased(recipe, fixedText, respelled(fixedText));
}

/** Returns the assessment with the catalog texts of the recipe's wording. Outcomes and citations do not change. */
export function wordedAssessment(recipe: Recipe, assessment: Assessment): Assessment {
	if (wordingOf(recipe) >= PLAIN_WORDING) return assessment;
	const second = assessment.laws.map(secondLaw);
	return { ...assessment, laws: wordingOf(recipe) === 2 ? second : second.map(firstLaw) };
}

function secondLaw(law: LawResult): LawResult {
	const controls = law.controls.map((control) => ({ ...control, ...SECOND_CONTROLS[control.id] }));
	return { ...law, catalogVersion: SECOND_CATALOG_VERSIONS[law.law], controls };
}

function firstLaw(law: LawResult): LawResult {
	return { ...law, controls: law.controls.map(firstControl) };
}

function firstControl(control: ControlResult): ControlResult {
	return { ...control, ...FIRST_CONTROLS[control.id], checks: control.checks.map(firstCheck) };
}

/** Only the finding `none` is a fixed text. Other findings may contain user-chosen names. */
function firstCheck(check: CheckResult): CheckResult {
	const id = check.id as CheckId;
	const { text = respelled(check.text), none = respelled(check.finding) } = FIRST_CHECKS[id] ?? {};
	return { ...check, text, finding: check.finding === textIn(1, CHECKS[id].none) ? none : check.finding };
}

function respelled(fixedText: string): string {
	return fixedText.replace(/([Dd]ata)set/g, "$1 set");
}
