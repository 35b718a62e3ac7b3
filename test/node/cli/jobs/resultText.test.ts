import { describe, expect, it } from "vitest";
import { fields } from "#node/cli/common/text.ts";
import { fieldsOf, jobResultText, resultText } from "#node/cli/jobs/resultText.ts";
import type { Presentation } from "#src/jobs/results/presentation.ts";
import { presentProgram } from "#src/techniques/mpc/presentation.ts";
import { presentPsi } from "#src/techniques/psi/presentation.ts";

const out = { colors: { bold: String } };
const NAMES: Record<string, string> = { a: "Harbor", b: "North" };
const outcome = (answer?: object) => ({ answer, contributors: 2, nameOf: (peer: string) => NAMES[peer]! });
const settings = ({ settings = [] }: Presentation) => fields(fieldsOf(settings), 200);
const result = ({ result }: Presentation) => resultText(result!, out);

describe("an MPC job", () => {
	const program = { name: "group_by", column: "age", bounds: [0, 110] };
	const job = { program, data: { from: ["a", "b"] }, results: {} };
	const answer = {
		records: { value: 120.25, standardError: 3 },
		groups: [
			{ sex: "f", mean: 50.5 },
			{ sex: "m", mean: null },
		],
	};

	it("says what is computed from whose records, and who learns it", () => {
		const presented = presentProgram(job, outcome());
		expect(presented.result).toBeUndefined();
		expect(settings(presented)).toMatch(/program: +group by/);
		expect(settings(presented)).toMatch(/bounds: +0, 110/);
		expect(settings(presented)).toMatch(/records of: +Harbor, North\nresults to: +all participants/);
	});

	it("shows values by name, and lists as tables", () => {
		const text = result(presentProgram(job, outcome(answer)));
		expect(text).toMatch(/records value: +120\.\d/);
		expect(text).toMatch(/records standard error: +3/);
		expect(text).toMatch(/groups\nSEX +MEAN\nf +50\.5\nm +-/);
	});

	it("names the bounds on a person as the settings do", () => {
		const person = { rowsPerPerson: 2, sitesPerPerson: 1 };
		expect(result(presentProgram(job, outcome({ ...answer, person })))).toMatch(/^rows per person: +2$/m);
	});

	it("shows warnings before the numbers, and not as a table", () => {
		const warnings = [{ code: "fit.not_converged", message: "Raise steps." }];
		const text = result(presentProgram(job, outcome({ ...answer, warnings })));
		expect(text).toMatch(/^WARNING: Raise steps\. \(fit\.not_converged\)\n\nrecords/);
		expect(text).not.toContain("MESSAGE");
	});
});

it("a PSI job says whose records are compared and who learns it, then how many are common", () => {
	const job = { data: { from: ["a", "b"] }, results: { to: ["b"] } };
	expect(settings(presentPsi(job, outcome()))).toMatch(/records of: +Harbor, North\n.*to: +North$/);
	const enough = presentPsi({ data: {}, results: { atLeast: 3 } }, outcome());
	expect(settings(enough)).toMatch(/own records held by 3 or more to: +all participants$/);
	const text = (answer: object) => result(presentPsi(job, outcome(answer)));
	expect(text({ matches: 3, records: 4, unreadable: 1, file: "/data/results/x.csv" })).toBe(
		"4 records here are in the intersection, matched by 3 keys. The keys of 1 records could not be read.\nThe list is stored on the node's machine: /data/results/x.csv",
	);
	expect(text({ matches: 12, unreadable: 0, standardError: 4.25 })).toBe(
		"12 keys in common (standard error 4.25).",
	);
	expect(text({ sum: 1234.5, unreadable: 0, standardError: 20 })).toBe(
		"The sum is 1235 (standard error 20).",
	);
});

it("lists the raw answer of a job without a presentation, and nothing without an answer", () => {
	expect(jobResultText({ answer: { matches: 3 } }, out)).toBe("matches: 3");
	expect(jobResultText({}, out)).toBe("");
});

it("lets no control character through, in any part of a result", () => {
	const bad = "\u001b[2J";
	const view = {
		warnings: [{ code: bad, message: bad }],
		values: [{ label: bad, value: { list: [bad] } }],
		tables: [{ title: bad, columns: [bad], rows: [[bad]] }],
		summary: [bad],
	};
	expect(resultText(view, out)).not.toContain("\u001b");
});
