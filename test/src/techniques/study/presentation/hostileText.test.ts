/** A submitter's labels and conditions, and a member's name, stay text in every view of every kind. */
import { expect, test } from "vitest";
import type { CallContext } from "#node/api/call.ts";
import { jobResultText } from "#node/cli/jobs/resultText.ts";
import { JobReports } from "#node/jobs/reporting/jobReports.ts";
import { presentJob } from "#src/catalog/techniques.ts";
import { detailOfStudy } from "./jobDetail.ts";
import { finishedStudy } from "./studies.ts";

const LABEL = '=1+1,"<x y="z">$&';
const NAME = `${LABEL}\u001b[2J\u202e`;
const SURVIVAL = "Surv(time, cens) ~ horTh + ns(age, df = 2)";

test("markup, formulas and control characters are never passed on", async () => {
	const labels = { age: LABEL, time: LABEL, cens: LABEL, horTh: { label: LABEL, levels: { yes: LABEL } } };
	const study = finishedStudy(
		[
			{ kind: "table_one", by: "site()", columns: ["age", "horTh"], where: "age < 70" },
			{ kind: "cumulative_incidence", time: "time", event: "cens", by: "horTh", step: 100 },
			{ kind: "cox", formula: SURVIVAL, proportionalHazardsTest: true },
			{ kind: "meta_analysis", formula: SURVIVAL },
			{ kind: "validation", formula: "cens ~ horTh + pnodes" },
		],
		undefined,
		{ labels },
	);
	const plain = detailOfStudy(study);
	const detail = {
		...plain,
		answer: JSON.parse(JSON.stringify(study.answer).replaceAll('"site-2"', () => JSON.stringify(NAME))),
		participants: plain.participants.map((one) => ({ ...one, organization: NAME + one.peer })),
		presentation: presentJob(study.job, {
			answer: study.answer,
			contributors: 3,
			nameOf: (peer) => NAME + peer,
		}),
	};
	const context = { caller: { role: "auditor" }, signal: new AbortController().signal } as CallContext;
	const textOf = async (format: "html" | "csv") => {
		const { base64 } = await new JobReports(async () => []).file(detail, format, context);
		return Buffer.from(base64, "base64").toString();
	};

	expect(study.answer.analyses.filter((one) => "refused" in one)).toEqual([]);
	const terminal = jobResultText(detail, { colors: { bold: String } });
	expect(terminal).toContain(LABEL);
	for (const control of ["\u001b", "\u202e"]) expect(terminal).not.toContain(control);

	const html = await textOf("html");
	expect(html).toMatch(/<svg .*&#60;x y=/s);
	expect(html).not.toMatch(/<x |y="z"/);

	const csv = await textOf("csv");
	expect(csv).toContain(`"'=1+1`);
	expect(csv).not.toMatch(/(^|,)"?=/m);
});
