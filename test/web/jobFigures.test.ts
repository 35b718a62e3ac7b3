import { expect, it } from "vitest";
import { listedAnswer } from "../../src/jobs/results/listing.ts";
import { escapeMarkdown, markdownTable } from "../../src/learning/formats/modelCard.ts";
import { queryResult } from "../../src/techniques/queries/presentation.ts";
import { presentVerticalTrees } from "../../src/techniques/vertical/trees/presentation.ts";
import { answerCellText, answerTables } from "../../web/pages/jobs/answerTables.ts";
import { headline, linesOf, measuresIn, type Round } from "../../web/pages/jobs/rounds.ts";
import { differences } from "../../web/pages/jobs/settings.ts";
import { cardSections } from "../../web/pages/models/card.ts";

const round = (round: number, accuracy?: number) =>
	({ round, accuracy, epsilonSpent: 0, bytesSent: 400, bytesReceived: 600 }) as Round;

it("shows the measures that a job has, and no epsilon of 0 for one without privacy", () => {
	const history = [round(0, 0.5), round(1, 0.75), round(2)];
	expect(measuresIn(history).map((one) => `${one.title} ${headline(one, history)}`)).toEqual([
		"Accuracy 75%",
		"Traffic 3 kB",
	]);
});

it("aligns jobs by round, whichever rounds they evaluated or missed", () => {
	const jobs = [
		{ label: "a", history: [round(1, 0), round(2), round(9, 0.9)] },
		{ label: "b", history: [round(4, 0.4)] },
	];
	expect(linesOf(measuresIn([round(0, 1)])[0]!, jobs)).toMatchObject({
		x: { values: [2, 5, 10] },
		series: [{ values: [0, undefined, 0.9] }, { values: [undefined, 0.4, undefined] }],
	});
});

it("lists the settings that differ, and no others", () => {
	expect(
		differences([
			{ name: "a", model: { kind: "x", hidden: [8] } },
			{ name: "b", model: { kind: "x" } },
		]),
	).toEqual([{ key: "model.hidden", values: ["[8]", undefined] }]);
});

it("names a contingency table's cells, and says where noise hides an answer", () => {
	const rowsOf = (answer: Record<string, unknown>) =>
		answerTables(queryResult(answer as never))[0]!.rows.map((row) => row.map(answerCellText));
	const total = { value: 10, interval: [8, 12], standardError: 1 };
	const axes = [
		{ column: "sex", cells: ["f", "m"] },
		{ column: "ward", cells: ["a", "b"] },
	];
	expect(
		rowsOf({
			kind: "contingencyTable",
			axes,
			counts: [1, 2, 3, 4],
			halfWidth95: 1,
			standardError: 0.5,
			total,
		})[1],
	).toEqual(["f / b", "2", "1 to 3", "0.5"]);
	expect(rowsOf({ kind: "mean", estimate: null, records: total })[0]![1]).toMatch(/too few/);
});

it("makes tables of any other answer, and rounds no whole number", () => {
	const answer = {
		sum: { standardError: 2 },
		groups: [
			{ name: "a", mean: null },
			{ name: "b", mean: 3 },
		],
	};
	expect(answerTables(listedAnswer(answer))).toMatchObject([
		{ rows: [["Sum standard error", 2]] },
		{
			title: "Groups",
			head: ["Name", "Mean"],
			rows: [
				["a", null],
				["b", 3],
			],
		},
	]);
	expect([12_345_678, 0.001234567].map(answerCellText)).toEqual(["12,345,678", "0.001234567"]);
});

it("summarizes a model of vertical trees without listing its schemas", () => {
	const part = { description: { name: "labs", key: "patient" }, trees: [{ values: [1] }, { values: [2] }] };
	const answer = { classes: ["no", "yes"], intercept: [0.25], parts: [part], absent: 1 };
	const outcome = { answer, contributors: 1, nameOf: String };
	const { result } = presentVerticalTrees({ model: { kind: "boosted_trees" } }, outcome);
	expect(answerTables(result!).map(({ rows }) => rows.map((row) => row.map(answerCellText)))).toEqual([
		[["1", "labs", "2"]],
		[
			["Classes", "no, yes"],
			["Intercept", "0.25"],
			["Absent organizations", "1"],
		],
	]);
	expect(result?.summary).toContain("The model lacks the trees of 1 of 2 organizations.");
});

it("reads a model card, in which others' text stays as it was written", () => {
	const text = "## <b>a|b</b> \\ `c` **d** ![e](f)";
	const escaped = escapeMarkdown(text);
	const card = [
		"# Card",
		"",
		...markdownTable(["", ""], [["Job", text]]),
		"",
		"## Data",
		"",
		escaped,
		"",
		"- Features:",
		`  - ${escaped}`,
		"",
		"    signed",
		"",
		"    text",
	];
	expect(cardSections(card.join("\n"))).toMatchObject([
		{
			blocks: [
				{
					rows: [
						["", ""],
						["Job", text],
					],
				},
			],
		},
		{ title: "Data", blocks: [{ text }, { items: [{ inner: [text] }] }, { lines: ["signed", "", "text"] }] },
	]);
});
