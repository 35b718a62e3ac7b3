/** The unit of privacy in compliance reports. statements.test.ts pins the bytes of reports without persons. */
import { expect, it } from "vitest";
import { readFonts } from "#node/workers/pdfFonts.ts";
import { encodeEntry, type FactsOf, type NewEntry } from "#src/audit/entry.ts";
import { render } from "#src/compliance/reporting/render.ts";
import { type ReportOrder, ReportReader } from "#src/compliance/reporting/reportReader.ts";
import { gaussian } from "#src/privacy/accounting/events.ts";
import { added, logOf, trained } from "./story.ts";

async function reportOf(units: Partial<FactsOf<"budget.charged">>, order: Partial<ReportOrder> = {}) {
	const charge = {
		chargeId: "c",
		round: 0,
		attempt: 0,
		mechanism: "gaussian",
		event: gaussian(3),
		extraDelta: 0,
	};
	const facts = { ...charge, partition: "train", epsilonAfter: 1.5, epsilonLimit: 10, ...units } as const;
	const charged: NewEntry = { type: "budget.charged", job: "first", dataset: "heart", facts };
	const usual = { software: "althing", scope: {}, format: "html" } as const;
	const reader = new ReportReader({ ...usual, laws: ["gdpr"], ...order });
	for (const entry of logOf([added("heart"), ...trained("first", "heart"), charged]))
		reader.add(encodeEntry(entry));
	return Buffer.from(await render(reader.report({ verified: true }), readFonts)).toString();
}

it("names the person for the account and the job", async () => {
	const units = { unit: "person", sitesPerPerson: 2, accountUnit: "person" } as const;
	const report = await reportOf(units);
	expect(report).toContain("epsilon 1.5 of 10 per person");
	expect(report).toContain("per person at up to 2 organizations");
	expect(report).not.toContain("Epsilon is for one record");
	expect(await reportOf(units, { format: "csv", table: "jobs" })).toMatch(/,unit,.*per person at up to 2/s);
});

it("does not present a mixed total as a guarantee per person", async () => {
	const report = await reportOf({ unit: "person", accountUnit: "mixed" });
	expect(report).toContain("epsilon 1.5 of 10 in mixed units");
	expect(report).toContain("The total is not a guarantee per person");
});

it("says nothing about persons as a unit in a log without them", async () => {
	const report = await reportOf({});
	expect(report).toContain("Epsilon is for one record");
	expect(report).not.toMatch(/per person|mixed units/);
});
