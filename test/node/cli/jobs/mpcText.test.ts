import { expect, it } from "vitest";
import type { JobDetail } from "../../../../node/api/services.ts";
import type { Output } from "../../../../node/cli/common/output.ts";
import { mpcText } from "../../../../node/cli/jobs/mpcText.ts";

const out = { colors: { bold: (text: string) => text } } as unknown as Output;
const job = {
	technique: "secure_mpc",
	spec: {
		program: { name: "group_by", column: "age", bounds: [0, 110] },
		data: { from: ["p1", "p2"] },
		results: {},
	},
	participants: [
		{ peer: "p1", organization: "North Clinic" },
		{ peer: "p2", organization: "Harbor Hospital" },
	],
	answer: {
		records: { value: 120.25, standardError: 3 },
		groups: [
			{ sex: "f", mean: 50.5 },
			{ sex: "m", mean: null },
		],
	},
} as unknown as JobDetail;

it("says what is computed of whose records, and who learns it", () => {
	const [about] = mpcText({ ...job, answer: undefined } as never, out);
	expect(about).toMatch(/program: +group by/);
	expect(about).toMatch(/bounds: +0, 110/);
	expect(about).toMatch(/records of: +North Clinic, Harbor Hospital/);
	expect(about).toMatch(/results to: +all participants/);
});

it("shows values by name, and lists as tables", () => {
	const [, result] = mpcText(job, out);
	expect(result).toMatch(/records value: +120\.\d/);
	expect(result).toMatch(/records standard error: +3/);
	expect(result).toMatch(/groups\nSEX +MEAN\n-*\n?f +50\.5/);
});

it("has nothing to say of other jobs", () => {
	expect(mpcText({ ...job, technique: "query" }, out)).toEqual([]);
});

it("shows warnings before the numbers, and not as a table", () => {
	const warnings = [{ code: "fit.not_converged", message: "Raise steps." }];
	const [, result] = mpcText({ ...job, answer: { ...job.answer, warnings } }, out);
	expect(result).toMatch(/^WARNING: Raise steps\. \(fit\.not_converged\)\n\nrecords/);
	expect(result).not.toContain("MESSAGE");
});
