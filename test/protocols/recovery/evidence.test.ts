import { expect, it } from "vitest";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { MAX_SPEC_BYTES, signResponse, startHash } from "#protocols/agreement/messages.ts";
import { encodeWriteAhead } from "#protocols/agreement/writeAhead.ts";
import { EvidenceReader, pageOf, verifiedJobs } from "#protocols/recovery/evidence.ts";
import { decodeAnswer, type Evidence, MAX_PAGE_JOBS, type Page } from "#protocols/recovery/messages.ts";
import { AgreementSimulation } from "../agreement/agreementSimulation.ts";
import { castBallot } from "../decision/castBallots.ts";
import { keyFor } from "../federation/simulation.ts";
import { federationId, signedJob } from "./signedJobs.ts";

const [former, partner] = [keyFor("former"), keyFor("partner")];
const seat = { federationId, formers: [former.peer] };
const gaps = { unreadableRecords: 0 };
const page = (jobs: Evidence[], isLast = true): Page => ({ kind: "page", jobs, isLast, gaps });
const falseReport = expect.objectContaining({ code: "recovery.false_report" });

it("reports a job to the seats that submitted or accepted it, and to no other", () => {
	const run = new AgreementSimulation({ answers: ["refuse", "accept", "accept", "accept", "accept"] });
	run.run(60_000, () => run.started(1) !== undefined);
	const { jobId, started } = run.agreement(1);
	const reportFor = (peer: string) => {
		const reader = new EvidenceReader({ federationId, formers: [peer] });
		reader.take(jobId, encodeWriteAhead({ kind: "proposal", proposal: run.proposal }));
		reader.take(jobId, encodeWriteAhead({ kind: "start", ...started! }));
		reader.take(jobId, Uint8Array.of(1));
		expect(reader.unreadableRecords).toBe(1);
		return verifiedJobs(pageOf(reader.report, gaps), { federationId, formers: [peer] }).get(jobId);
	};

	expect(reportFor(run.peer(2))).toMatchObject({
		acceptance: { peer: run.peer(2) },
		participants: { length: 4 },
	});
	expect(reportFor(run.peer(0))).toEqual({ proposal: run.proposal, participants: [], largestSize: 1 });
	expect(reportFor(former.peer)).toBeUndefined();
});

it("reports the acceptance in a start for which a store of format 1 has only a ballot", () => {
	const run = new AgreementSimulation();
	run.run();
	const { start } = run.agreed;
	const slot = { scope: federationId, subject: "job", instance: start.jobId, attempt: 0 };
	const ballot = castBallot(run.keys[1]!, slot, startHash(start));

	const reader = new EvidenceReader({ federationId, formers: [run.peer(2)] });
	reader.take(start.jobId, encodeWriteAhead({ kind: "proposal", proposal: run.proposal }));
	reader.take(start.jobId, encodeCanonical({ kind: "ballot", ballot, start } as never));

	expect(reader.unreadableRecords).toBe(0);
	expect(reader.report.get(start.jobId)).toMatchObject({ acceptance: { peer: run.peer(2) } });
});

it.each([
	[MAX_PAGE_JOBS, 1, 1],
	[MAX_PAGE_JOBS + 1, 1, 2],
	[20, MAX_SPEC_BYTES, 3],
])("sends %i jobs of %i bytes in %i pages", (count, sizeBytes, pages) => {
	const jobs = Array.from({ length: count }, () => signedJob(partner, former, new Uint8Array(sizeBytes)));
	const report = new Map(
		jobs.map(({ jobId, ...job }) => [jobId, job] as const).sort(([a], [b]) => (a < b ? -1 : 1)),
	);

	const received: string[] = [];
	for (let number = 1; number <= pages; number++) {
		const answer = decodeAnswer(encodeCanonical(pageOf(report, gaps, received.at(-1)) as never)) as Page;
		received.push(...verifiedJobs(answer, seat, received.at(-1)).keys());
		expect(answer.isLast).toBe(number === pages);
	}
	expect(received).toEqual([...report.keys()]);
});

it("refuses whatever the former key has not signed", () => {
	const job = signedJob(partner, former);
	const { proposal, acceptance } = job;
	const { jobId, commitment, reason } = acceptance!;
	const unaccepted = signedJob(partner, undefined);
	expect([...verifiedJobs(page([job]), seat).keys()]).toEqual([job.jobId]);

	for (const forged of [
		unaccepted,
		signedJob(partner, partner),
		{ ...unaccepted, acceptance },
		{ ...unaccepted, acceptance: { ...acceptance!, jobId: unaccepted.jobId } },
		{ ...unaccepted, proposal: { ...unaccepted.proposal, submitter: former.peer } },
		{ ...job, proposal: { ...proposal, spec: Uint8Array.of(2) } },
		{ ...job, acceptance: signResponse(proposal, former, { jobId, commitment, reason, accept: false }) },
	])
		expect(() => verifiedJobs(page([forged]), seat)).toThrow(falseReport);
	expect(() => verifiedJobs(page([job]), { ...seat, federationId: "another" })).toThrow(falseReport);
});

it("refuses a report that would not end", () => {
	const job = signedJob(partner, former);
	expect(() => verifiedJobs(page([job, job]), seat)).toThrow(falseReport);
	expect(() => verifiedJobs(page([job], false), seat, job.jobId)).toThrow(falseReport);
	expect(() => verifiedJobs(page([], false), seat)).toThrow(falseReport);
	expect(verifiedJobs(page([]), seat).size).toBe(0);
});
