/**
 * The checklist of TRIPOD+AI (Collins et al., BMJ 2024;385:e078378). The numbers are the guideline's, and the words are
 * ours. An item counts as reported only if the authors have nothing to add.
 */
import { isClassifier, type ModelDescription } from "./description.ts";
import { HEADINGS } from "./methods.ts";
import type { Part } from "./parts.ts";

interface Item {
	readonly number: string;
	readonly topic: string;
	/** The part of this document that has what the node knows. */
	readonly where: string | false | undefined;
	/** What the authors must add. */
	readonly add: string | false | undefined;
}

const CREDIT =
	"The items are those of TRIPOD+AI (Collins GS, Moons KGM, Dhiman P, et al. BMJ 2024;385:e078378), described in our own words. Submit the guideline's own form, with your manuscript's page numbers.";

/** @param isBrief for a card, which only names the items that it has nothing on */
export function writeChecklist(description: ModelDescription, isBrief: boolean): Part[] {
	const items = listItems(description);
	const columns = ["Item", "Topic", "Status", "Where", "The authors must add"];
	const rows = items
		.filter(({ where }) => where || !isBrief)
		.map((item) => [item.number, item.topic, findStatus(item), item.where || "-", item.add || "-"]);
	const table: Part = { kind: "table", columns, widths: [6, 19, 12, 20, 43], rows };
	if (!isBrief) return [CREDIT, table];

	const open = items.filter(({ where, add }) => !where && add);
	const listed = open.map(({ number, topic }) => `${topic} (${number})`).join("; ");
	return [CREDIT, `The authors must write these items in full: ${listed}.`, table];
}

function findStatus({ where, add }: Item): string {
	if (where) return add ? "In part" : "Reported";
	return add ? "To write" : "Not applicable";
}

function listItems(description: ModelDescription): Item[] {
	const { modelKind, reporting, federation } = description.card;
	const { evaluations = [], size } = reporting ?? {};
	const isKnown = modelKind !== "trainer" && reporting !== undefined;
	const measured = evaluations.filter(({ headline }) => headline !== undefined);
	const isMeasured = measured.length > 0;
	const hasSubgroups = measured.some(({ hasSubgroups }) => hasSubgroups);
	const hasSites = measured.some(({ hasSites }) => hasSites);
	const hasCenters = federation.members > 1 || measured.some(({ kind }) => kind === "federation");
	const hasClasses = isClassifier(description);
	const results = isMeasured && "Results";
	const {
		sources,
		participants,
		outcome,
		predictors,
		preparation,
		development,
		fairness,
		output,
		evaluation,
	} = HEADINGS;

	const rows: [string, string, Item["where"], Item["add"]][] = [
		[
			"1",
			"Title",
			false,
			"A title that names the population and the outcome, and says whether the model is developed or evaluated",
		],
		["2", "Abstract", "Summary", "A structured abstract with background, aim and conclusion"],
		[
			"3a",
			"Clinical background",
			false,
			"The clinical problem, whether it is one of diagnosis or prognosis, and why existing models fall short",
		],
		["3b", "Intended use", false, "Who will use the model, for which patients, and at which step of care"],
		["3c", "Health inequalities", false, "Inequalities in this condition that are already known"],
		["4", "Aims", false, "What the study set out to do"],
		[
			"5a",
			"Sources of data",
			sources,
			"The kind of each source, such as a registry or routine care, why it was chosen, and whom it represents",
		],
		["5b", "Dates", false, "When enrollment began and ended, and when follow-up ended"],
		["6a", "Setting", sources, "The level of care and the location of each center"],
		["6b", "Eligibility", participants, "The criteria by which records got into each organization's file"],
		["6c", "Treatments", false, "Treatments that participants had, and how the analysis dealt with them"],
		[
			"7",
			"Data preparation",
			isKnown && preparation,
			"Cleaning and checks before the files were registered, and whether they differed between groups",
		],
		[
			"8a",
			"Outcome",
			outcome,
			"Its clinical definition and timing, why it was chosen, and whether it was assessed alike in all groups",
		],
		["8b", "Outcome assessors", false, "Who judged the outcome, if it needs judgment"],
		["8c", "Blinding of the outcome", false, "Whether its assessors could see the predictors"],
		[
			"9a",
			"Choice of predictors",
			isKnown && predictors,
			"Why these candidates were chosen, and any screening beforehand",
		],
		["9b", "Predictors", isKnown && predictors, "How and when each was measured, and any blinding"],
		["9c", "Predictor assessors", false, "Who judged the predictors that need judgment"],
		[
			"10",
			"Sample size",
			size !== undefined && HEADINGS.size,
			"Why the development and evaluation samples are large enough",
		],
		[
			"11",
			"Missing data",
			isKnown && preparation,
			"Records or values that were removed or filled in before registration, and why",
		],
		[
			"12a",
			"Use of the data",
			isKnown && development,
			"Whether each part of the data is large enough for its use",
		],
		[
			"12b",
			"Form of the predictors",
			isKnown && `${predictors}; ${development}`,
			!isKnown && "How the code scales and transforms the predictors",
		],
		[
			"12c",
			"Model building",
			development,
			"Why this kind of model was chosen, how any stated settings were found, and any other models that were tried",
		],
		[
			"12d",
			"Differences between centers",
			hasSites && evaluation,
			hasCenters &&
				(hasSites
					? "Whether the predictors' effects differ between centers"
					: "Whether and how they were examined"),
		],
		[
			"12e",
			"Measures of performance",
			isMeasured && evaluation,
			(!isMeasured && "The measures and plots, and the reason for each") ||
				(!isKnown && "How the trainers' code computes them"),
		],
		[
			"12f",
			"Method of updating",
			isMeasured && isKnown && evaluation,
			"Any recalibration or refitting that followed an evaluation",
		],
		[
			"12g",
			"Computing the predictions",
			isMeasured && isKnown && evaluation,
			!(isMeasured && isKnown) && "The code or file that made the evaluated predictions",
		],
		[
			"13",
			"Class imbalance",
			hasClasses && isKnown && fairness,
			(hasClasses || !isKnown) && "Any sampling by outcome outside Althing, and how it was corrected",
		],
		["14", "Fairness", isKnown && fairness, "Which groups matter, and why this approach is adequate"],
		[
			"15",
			"Output",
			isKnown && output,
			isKnown
				? "Any threshold or risk groups that you recommend, and how you chose them"
				: "What the model outputs, and any thresholds",
		],
		[
			"16",
			"Development and evaluation data",
			results,
			"How they differ in setting, eligibility, outcome and predictors",
		],
		["17", "Ethics", false, "The approving committee, and the consent or its waiver"],
		["18a", "Funding", false, "The funders and their role"],
		["18b", "Competing interests", false, "Each author's declaration"],
		["18c", "Protocol", false, "Where it can be read, or that there is none"],
		["18d", "Registration", false, "The registry and number, or that there is none"],
		["18e", "Access to the data", false, "Whether and how others can get the records"],
		[
			"18f",
			"Access to the code",
			"Summary",
			"Where to get this software, the job file, and your code that prepared the files",
		],
		["19", "Patient involvement", false, "How patients or the public took part, or that they did not"],
		[
			"20a",
			"Flow of participants",
			results,
			"The numbers screened, excluded and included, with and without the outcome, and the length of follow-up",
		],
		["20b", "Characteristics", false, "A table of the participants by center, with missing values"],
		[
			"20c",
			"Comparison of the samples",
			false,
			"The distributions of predictors and outcome in the development and evaluation data",
		],
		[
			"21",
			"Numbers in each analysis",
			results,
			"The participants and events of each step for which this document gives no exact count",
		],
		["22", "The full model", "Full model", "Where readers can get the exported model, and on what terms"],
		[
			"23a",
			"Performance",
			results,
			hasSubgroups
				? "Any key subgroup or measure that is not shown"
				: "Performance with intervals in the key subgroups",
		],
		[
			"23b",
			"Performance across centers",
			hasSites && "Results",
			hasCenters && !hasSites && "The results, if the centers were compared",
		],
		["24", "Results of updating", false, "The updated model and its performance, if you updated it"],
		["25", "Interpretation", false, "What the results mean beside earlier studies, also for fairness"],
		[
			"26",
			"Limitations",
			"Limitations",
			"Those of the sample and the design, and how they may bias the results",
		],
		[
			"27a",
			"Poor inputs in use",
			isKnown && preparation,
			"How users should detect and handle wrong or missing inputs",
		],
		["27b", "Demands on users", false, "What users must do and know to apply the model"],
		["27c", "Further research", false, "The studies that should come next"],
	];
	return rows.map(([number, topic, where, add]) => ({ number, topic, where, add }));
}
