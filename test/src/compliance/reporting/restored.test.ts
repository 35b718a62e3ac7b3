/** The registers of a node that was restored from a backup, or that repeated a charge. */
import { describe, expect, it } from "vitest";
import { encodeEntry } from "#src/audit/entry.ts";
import { csvOf } from "#src/compliance/reporting/csv.ts";
import type { Report } from "#src/compliance/reporting/report.ts";
import { type ReportOrder, ReportReader } from "#src/compliance/reporting/reportReader.ts";
import { documentOf } from "#src/compliance/reporting/sections/sections.ts";
import { htmlOf } from "#src/documents/html.ts";
import { changed, type Draft, day, draft, job, KEPT, STARTED, written } from "../keptLog.ts";

const MORE = "only those up to the backup, and more may have left";

function reportOf(drafts: readonly Draft[], order: Partial<ReportOrder> = {}): Report {
	const usual = { software: "althing", scope: {}, format: "html" } as const;
	const reader = new ReportReader({ ...usual, laws: ["gdpr", "hipaa"], ...order });
	for (const entry of written(drafts)) reader.add(encodeEntry(entry));
	return reader.report({ verified: true });
}

/** A restore on day `at`, from a backup of two days before. */
function restore(formerPeer: string, peer: string, at: number, unfinished: string[] = []): Draft[] {
	return [
		draft("backup.restored", { takenAt: day(at - 2), formerPeer }),
		...unfinished.map((id) => draft("job.ended", { state: "failed", code: "job.restored" }, { job: id })),
		...changed("node.started", { peer }, STARTED.slice(1)),
	].map((entry) => ({ ...entry, time: day(at) }));
}

function jobAmong(id: string, peers: string[], at: number): Draft[] {
	const participants = peers.map((peer) => ({ peer, organization: peer.charAt(4) }));
	return changed("job.started", { participants }, job(id, "wards", day(at)));
}

function jobBefore(type: Draft["type"], id: string): Draft[] {
	const whole = job(id);
	const end = whole.findIndex((entry) => entry.type === type);
	return whole.slice(0, end);
}

const marked = (records: readonly { job: string; caveat?: string | undefined }[]) =>
	records.flatMap(({ job: id, caveat }) => (caveat === undefined ? [] : id));

const RUNNING = [...KEPT, ...jobBefore("job.ended", "long")];
const RESTORED = [...RUNNING, ...restore("peerA", "peerA2", 3, ["long"])];

describe("the recipients", () => {
	it("never include the node, under any of its identities", () => {
		const { jobs, disclosures, processing } = reportOf([
			...RESTORED,
			...jobAmong("second", ["peerA2", "peerB", "peerC"], 3),
			...restore("peerA2", "peerA3", 6),
			...jobAmong("third", ["peerA3", "peerB", "peerC"], 6),
			...jobAmong("heard of", ["peerA", "peerB", "peerC"], 6),
		]).registers;
		const recipients = [...jobs, ...disclosures, processing[0]!].map((one) => one.recipients.join());
		expect(recipients).toEqual(Array(11).fill("B,C"));
	});

	it("include a former identity that took part beside the node", () => {
		const { jobs } = reportOf([...RESTORED, ...jobAmong("both", ["peerA", "peerA2", "peerB"], 3)]).registers;
		expect(jobs.at(-1)?.recipients).toEqual(["A", "B"]);
	});
});

describe("a job that was unfinished in the backup", () => {
	it("is marked in JSON, CSV and HTML, and a finished one is not", () => {
		const report = reportOf(RESTORED);
		for (const table of ["jobs", "disclosures"] as const) {
			expect(marked(report.registers[table])).toEqual(["long"]);
			expect(report.registers[table][1]).toMatchObject({ releases: 1, missingAfter: day(1) });
			const lines = csvOf(report, table).trim().split("\r\n");
			expect(lines.map((line) => line.includes(MORE))).toEqual([false, false, true, false]);
		}
		expect(htmlOf(documentOf(report)).split(MORE)).toHaveLength(3);
	});

	it("is marked if the period ends between the backup and the restore, but not before the backup", () => {
		const until = (days: number) => reportOf(RESTORED, { scope: { to: day(days) } }).registers;
		expect(marked(until(2).disclosures)).toEqual(["long"]);
		expect(until(2).restores).toMatchObject([{ missingAfter: day(1), restoredAt: day(3) }]);
		expect(JSON.stringify(until(1))).not.toContain("backup");
	});

	it("is marked if the restore logged no end for it", () => {
		const { jobs } = reportOf([...RUNNING, ...restore("peerA", "peerA2", 3)]).registers;
		expect(marked(jobs)).toEqual(["long"]);
	});

	it("is marked if it had failed, because it could be resumed", () => {
		const failed = changed("job.ended", { state: "failed" }, job("resumable"));
		const { jobs } = reportOf([...KEPT, ...failed, ...restore("peerA", "peerA2", 3)]).registers;
		expect(marked(jobs)).toEqual(["resumable"]);
	});

	it("is marked even if it had read nothing yet", () => {
		const { jobs, disclosures } = reportOf([
			...KEPT,
			...jobBefore("job.started", "accepted"),
			...jobBefore("data.used", "started"),
			...restore("peerA", "peerA2", 3, ["accepted", "started"]),
		]).registers;
		expect(marked(jobs)).toEqual(["accepted", "started"]);
		expect(marked(disclosures)).toEqual(["started"]);
	});
});

it("the datasets that the backup held, and their budgets, are said to lack later use", () => {
	const report = reportOf(RESTORED);
	expect(report.registers.processing).toMatchObject([{ dataset: "wards", missingAfter: day(1) }, {}]);
	expect(report.registers.processing[1]).not.toHaveProperty("caveat");
	expect(csvOf(report, "processing")).toContain("lack what the former node did");
	expect(htmlOf(documentOf(report))).toMatch(/The bars lack.*including whole jobs/s);
});

it("every register of events says that it lacks those after the backup", () => {
	const report = reportOf([...KEPT, ...restore("peerA", "peerA2", 30)]);
	for (const table of ["jobs", "disclosures", "exports", "requests", "erasures"] as const) {
		expect(csvOf(report, table).trim().split("\r\n").at(-1)).toContain("is missing here");
		expect(csvOf(reportOf(KEPT), table)).not.toContain("caveat");
	}
	expect(htmlOf(documentOf(report)).split("is missing here")).toHaveLength(5);
});

it("keeps a dataset's spending when its last charge is repeated", () => {
	const whole = job("again");
	const charged = whole.find(({ type }) => type === "budget.charged")!;
	const facts = { ...charged.facts, attempt: 1, epsilonAfter: undefined, repeatsCharge: true };
	const [record] = reportOf([...KEPT, ...whole, { ...charged, facts } as Draft]).registers.processing;
	expect(record!.budget).toEqual({ epsilonSpent: 1, epsilonLimit: 10 });
});

describe("a job that a member reported after the restore", () => {
	function missed(id: string, facts = {}, dataset = "wards"): Draft[] {
		const charge = job(id, dataset, day(3)).filter(({ type }) => type === "budget.charged");
		const all = {
			name: `fit ${id}`,
			reportedBy: "peerB",
			chargeIds: [id],
			exact: false,
			keysQueried: 0,
			...facts,
		};
		const entry = { ...draft("backup.job_missed", all, { job: id, dataset }), time: day(3) };
		return [...(all.chargeIds.length > 0 ? charge : []), entry];
	}
	const BACK = [...KEPT, ...restore("peerA", "peerA2", 3)];
	const state = "missed (ran after the backup)";

	it("is named, disclosed and counted in its dataset's spending", () => {
		const report = reportOf([...BACK, ...missed("late")]);
		const { jobs, disclosures, processing } = report.registers;
		expect(jobs.at(-1)).toMatchObject({ name: "fit late", state, usedRecords: true, missingAfter: day(1) });
		expect(marked(disclosures)).toEqual(["late"]);
		expect(processing[0]).toMatchObject({ jobs: 2, caveat: expect.stringContaining("whole cost") });

		const html = htmlOf(documentOf(report));
		expect(html).toMatch(/The bars include the later jobs.*an unknown number of joint results/s);
		expect(html).not.toMatch(
			/from before the log \w|no end recorded|bars lack|lack what the former|whole jobs/,
		);
	});

	it("is listed without a charge, and passes no check of its approval", () => {
		const report = reportOf([...BACK, ...missed("exact", { chargeIds: [], exact: true })]);
		expect(marked(report.registers.disclosures)).toEqual(["exact"]);
		expect(report.assessment.exactJobs).toMatchObject([{ job: "exact" }]);
		expect(JSON.stringify(report.assessment)).toMatch(/\(exact\) ran after the backup/);
	});

	it("is no disclosure if it read nothing here", () => {
		const { jobs, disclosures } = reportOf([...BACK, ...missed("idle", { chargeIds: [] })]).registers;
		expect(jobs.at(-1)).toMatchObject({ job: "idle", usedRecords: false });
		expect(marked(disclosures)).toEqual([]);
	});

	it("is not said to have failed if it had begun in the backup", () => {
		const { jobs } = reportOf([...RESTORED, ...missed("long")]).registers;
		expect(jobs.at(-1)).toMatchObject({ state, epsilonSpent: null, recipients: ["B", "C"] });
	});

	it("is reached by an erasure that was ordered before the report", () => {
		const erased = { ...draft("erasure.ordered", {}, { dataset: "wards" }), time: day(3) };
		const erasure = reportOf([...BACK, erased, ...missed("late")]).registers.erasures.at(-1);
		expect(erasure?.jobs.at(-1)).toMatchObject({ job: "late", how: "read" });
	});

	it("marks a dataset that the backup lacked, and shows its spending", () => {
		const added = KEPT.find(({ type }) => type === "data.added")!;
		const again = {
			...added,
			dataset: "new",
			time: day(3),
			facts: { ...added.facts, account: "new-missed" },
		};
		const { processing } = reportOf([...BACK, ...missed("late", {}, "new"), again as Draft]).registers;
		expect(processing.at(-1)).toMatchObject({
			dataset: "new",
			missingAfter: day(1),
			budget: { epsilonSpent: 1 },
		});
	});
});
