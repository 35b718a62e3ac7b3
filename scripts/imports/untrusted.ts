/** The files that trusted code calls, or that name a type of records, and why no guarantee rests on them. */
import { under } from "./paths.ts";

export interface UntrustedClass {
	readonly name: string;
	/** Lets its files name a type of records. */
	readonly namesRecords?: true;
	readonly reason: string;
	readonly paths: readonly string[];
}

export const UNTRUSTED: readonly UntrustedClass[] = [
	{
		name: "Types only",
		namesRecords: true,
		reason: "They name a type of records, but get none of this organization's.",
		paths: under(
			"src/techniques/",
			"queries/answerable training/plan/rootData training/evaluation/finalEvaluation",
		),
	},
	{
		name: "Plans and statistics",
		reason: "They propose grids, noise and charges, which the kernel checks, and compute on released sums.",
		paths: [
			...under("src/techniques/", "queries/ evaluation/ training/"),
			...under("src/techniques/study/", "rounds/noisePlan noisyCounts/estimates"),
			...under("src/", "privacy/planning/ learning/adaptiveClipping learning/treeKinds statistics/isotonic"),
			...under("src/statistics/", "randomEffects"),
			...under("src/learning/survival/", "tallyQuality binnedConcordance"),
		],
	},
	{
		name: "Presentation",
		reason: "They turn released or public values into text, figures and files.",
		paths: [
			...under(
				"src/",
				"charts/ documents/ jobs/results/ learning/formats/ shell statistics/presentation/",
				"learning/survival/onnxRisks learning/survival/survivalCard",
				"techniques/trees/explanation/ techniques/trees/formats/",
			),
			...under("node/", "jobs/reporting/"),
		],
	},
	{
		name: "Evidence",
		reason: "They record and prove what happened, and decide no release.",
		paths: [
			...under("src/", "audit/ compliance/ privacy/budget/proof/"),
			"protocols/audit/",
			...under("node/", "audit/ compliance/"),
		],
	},
	{
		name: "Operation",
		reason: "They describe the API, call it, or show the node's state to its operator.",
		paths: under(
			"node/",
			"api/ cli/ disk/ inbox/ logging/ monitoring/ relay/ schedules/ build installation version",
		),
	},
];
