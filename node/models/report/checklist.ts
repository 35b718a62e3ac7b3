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
	"The items are taken from TRIPOD+AI (Collins GS, Moons KGM, Dhiman P, et al. BMJ 2024;385:e078378) and paraphrased here. Submit the official TRIPOD+AI checklist, with your manuscript's page numbers.";

/** @param isBrief for a card, which only names the items that it has nothing on */
export function writeChecklist(description: ModelDescription, isBrief: boolean): Part[] {
	const items = listItems(description);
	const columns = ["Item", "Topic", "Status", "Section", "The authors must add"];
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
	if (where) return add ? "Partly reported" : "Reported";
	return add ? "Not reported" : "Not applicable";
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
		[
			"3b",
			"Intended use",
			false,
			"Who will use the model, for which patients, and at which point in the care pathway",
		],
		["3c", "Health inequalities", false, "Known health inequalities related to this condition"],
		["4", "Aims", false, "The objectives of the study"],
		[
			"5a",
			"Sources of data",
			sources,
			"The type of each data source, such as a registry or routine care, why it was chosen, and whom it represents",
		],
		["5b", "Dates", false, "When enrollment began and ended, and when follow-up ended"],
		["6a", "Setting", sources, "The level of care and the location of each center"],
		["6b", "Eligibility", participants, "The criteria for including records in each organization's file"],
		["6c", "Treatments", false, "Treatments that participants received, and how the analysis handled them"],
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
			"The outcome's clinical definition and timing, why it was chosen, and whether it was assessed in the same way in all groups",
		],
		["8b", "Outcome assessors", false, "Who assessed the outcome, if its assessment is subjective"],
		["8c", "Blinding of the outcome", false, "Whether the outcome assessors could see the predictors"],
		[
			"9a",
			"Choice of predictors",
			isKnown && predictors,
			"Why these candidate predictors were chosen, and any preselection",
		],
		["9b", "Predictors", isKnown && predictors, "How and when each predictor was measured, and any blinding"],
		["9c", "Predictor assessors", false, "Who assessed any predictors whose assessment is subjective"],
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
			"Records or values that were removed or imputed before registration, and why",
		],
		[
			"12a",
			"Use of the data",
			isKnown && development,
			"Whether each partition of the data is large enough for its purpose",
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
					: "Whether and how differences between centers were examined"),
		],
		[
			"12e",
			"Measures of performance",
			isMeasured && evaluation,
			(!isMeasured && "The measures and plots, and the reason for each") ||
				(!isKnown && "How the trainers' code computes the performance measures"),
		],
		[
			"12f",
			"Model updating",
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
			"How the development and evaluation data differ in setting, eligibility, outcome and predictors",
		],
		[
			"17",
			"Ethics",
			false,
			"The ethics committee that approved the study, and the informed consent or its waiver",
		],
		["18a", "Funding", false, "The funders and their role"],
		["18b", "Competing interests", false, "Each author's declaration"],
		["18c", "Protocol", false, "Where the study protocol is available, or a statement that there is none"],
		[
			"18d",
			"Registration",
			false,
			"The registry and registration number, or a statement that the study was not registered",
		],
		["18e", "Access to the data", false, "Whether and how others can get the records"],
		[
			"18f",
			"Access to the code",
			"Summary",
			"Where to get this software, the job file, and your code that prepared the files",
		],
		[
			"19",
			"Patient involvement",
			false,
			"How patients or the public were involved, or a statement that they were not",
		],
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
			"The numbers of participants and events in each analysis for which this document gives no exact count",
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
		["24", "Results of model updating", false, "The updated model and its performance, if you updated it"],
		[
			"25",
			"Interpretation",
			false,
			"An interpretation of the results in the context of earlier studies, including fairness",
		],
		[
			"26",
			"Limitations",
			"Limitations",
			"The limitations of the sample and the design, and how they may bias the results",
		],
		[
			"27a",
			"Handling of poor-quality inputs",
			isKnown && preparation,
			"How users should detect and handle wrong or missing inputs",
		],
		["27b", "Requirements for users", false, "What users must do and know to apply the model"],
		["27c", "Further research", false, "Recommended next steps for research"],
	];
	return rows.map(([number, topic, where, add]) => ({ number, topic, where, add }));
}
