/**
 * The texts of wording version 2 that version 3 replaces. A report is verified by regenerating it byte for byte, so
 * these texts are frozen, as are the earlier texts passed to `phrased` and `reworded`. Changing any text of a report,
 * including a check's finding, requires a new wording version.
 */
import type { CheckResult, ControlResult } from "../assessment.ts";
import { CHECKS, type CheckId } from "../checks/allChecks.ts";
import type { Phrasing } from "../checks/check.ts";
import type { Recipe } from "./recipe.ts";

type ControlTexts = Partial<Pick<ControlResult, "title" | "requirement" | "appliesWhen" | "notes">>;

const SECOND_CONTROLS: Readonly<Record<string, ControlTexts>> = {
	"GDPR-07": {
		requirement:
			"People must be told about the processing and can ask for access, erasure, restriction and objection; answers are due within one month, extendable by two.",
	},
	"GDPR-18": {
		requirement:
			"A personal-data breach is notified to the authority within 72 hours of awareness unless risk is unlikely; people are told when the risk is high; processors tell controllers without undue delay; all breaches are documented.",
	},
	"GDPR-22": {
		notes:
			"The node never calls a model or a data set anonymous. Until a person has decided, treat outputs as personal data.",
	},
	"HIPAA-B01": {
		requirement:
			"An impermissible use or disclosure of unsecured information is presumed a breach unless a four-factor assessment shows low probability of compromise; individuals are told without unreasonable delay, at most sixty days after discovery; large breaches also media and HHS.",
	},
	"CCPA-01": { title: "Applicability and exemptions of each data set" },
	"CCPA-02": {
		requirement:
			"Consumers are told at or before collection what is collected, why, whether sold or shared and how long kept; use must be reasonably necessary and proportionate to the disclosed or a compatible purpose.",
	},
	"CCPA-13": { appliesWhen: "an output or data set is treated as de-identified" },
};

export function phrasingOf({ wording = 1 }: { readonly wording?: number | undefined }): Phrasing {
	return wording < 3 ? "earlier" : "current";
}

/** Returns `current`, or `earlier` for wording versions 1 and 2. */
export function phrased(recipe: Recipe, current: string, earlier: string): string {
	return phrasingOf(recipe) === "current" ? current : earlier;
}

/**
 * Spells "dataset" as the recipe's wording does.
 * @param fixedText must not contain any text from the log
 */
export function spelled(recipe: Recipe, fixedText: string): string {
	return phrased(recipe, fixedText, respelled(fixedText));
}

export function inSecondWording(control: ControlResult): ControlResult {
	return { ...control, ...SECOND_CONTROLS[control.id], checks: control.checks.map(respelledCheck) };
}

/** Only the finding `none` is a fixed text. Other findings may contain user-chosen names. */
function respelledCheck(check: CheckResult): CheckResult {
	const { none } = CHECKS[check.id as CheckId];
	return {
		...check,
		text: respelled(check.text),
		finding: check.finding === none ? respelled(none) : check.finding,
	};
}

function respelled(fixedText: string): string {
	return fixedText.replace(/([Dd]ata)set/g, "$1 set");
}
