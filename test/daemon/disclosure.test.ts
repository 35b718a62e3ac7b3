/** What people are told of a vertical job, from its proposal to the budget page, on real nodes. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { startCli } from "../node/cli/cli.ts";
import {
	CHROMIUM,
	launchChromium,
	setLook,
	settled,
	violations,
	visit,
	watchedContext,
} from "./dashboard/browser.ts";
import { ORGANIZATIONS } from "./dashboard/federation.ts";
import { Fleet, type FleetNode } from "./fleet.ts";

const TEST_MS = 90_000;
const EXACT = "exact, no differential privacy";
const JOB = {
	name: "readmission-study",
	description: "Predict readmission within 30 days from the records of three organizations.",
	technique: "vertical_learning",
	data: { set: "patients", records: 20, maximumRecords: 1000, classes: ["no", "yes"] },
	model: { kind: "boosted_trees", trees: 2 },
	privacy: { mechanism: "site_gaussian", epsilon: 0.1, delta: 1e-6 },
	aggregation: { minimumSurvivors: 3, phaseTimeoutMs: 30_000 },
};

let fleet: Fleet;
let approver: FleetNode;
let submitter: FleetNode;
let job: string;
let submitted: string;
let checked: string;

async function althing(node: FleetNode, ...args: string[]): Promise<string> {
	const { code, stdout, stderr } = await startCli(["--data-dir", node.directory, ...args]).ended;
	expect(code, stderr).toBe(0);
	return stdout;
}

async function register(node: FleetNode): Promise<void> {
	const holdsLabels = node === submitter;
	const rows = Array.from({ length: 30 }, (_, i) => [`patient ${i}`, 20 + i, i % 2 === 0 ? "no" : "yes"]);
	const lines = [["patient", "age", "readmitted"], ...rows].map((row) =>
		row.slice(0, holdsLabels ? 3 : 2).join(),
	);
	const path = join(node.directory, "patients.csv");
	await writeFile(path, lines.join("\n"));
	const description = {
		name: "patients",
		key: "patient",
		label: holdsLabels
			? { kind: "class", column: "readmitted", classes: JOB.data.classes }
			: { kind: "none" },
		features: { scale: "unit", columns: { age: { kind: "number", bounds: [0, 110] } } },
	};
	await node.call("data.add", { name: "patients", path, description });
}

beforeAll(async () => {
	fleet = await Fleet.start(3, (index) => ({
		organization: ORGANIZATIONS[index]!,
		policy: { techniques: ["vertical_learning"], autoApproveJobs: index !== 0 },
	}));
	[approver, submitter] = [fleet.node(0), fleet.node(1)];
	await fleet.found();
	await Promise.all(fleet.nodes.map(register));
	const file = join(submitter.directory, "job.yaml");
	await writeFile(file, JSON.stringify(JOB));
	checked = await althing(submitter, "job", "check", file);
	submitted = await althing(submitter, "job", "submit", file);
	job = (await approver.untilEvent("job.approval_wanted")).job!;
}, TEST_MS);

afterAll(() => fleet?.end());

it("gives one statement to the submitter, the approver and the audit log", { timeout: TEST_MS }, async () => {
	const { disclosure } = await approver.call("inbox.show", { request: job });
	expect(disclosure).toMatchObject({ status: "experimental", keysQueried: 1000 });
	expect(disclosure?.items.slice(0, 2)).toMatchObject([
		{ id: "intersection", to: "all participants", protectionText: EXACT },
		{ id: "submitter_intersection", to: "Lakeside Clinic (the submitter)" },
	]);
	expect((await approver.call("job.show", { job })).disclosure).toEqual(disclosure);
	expect((await submitter.call("job.check", { file: JSON.stringify(JOB) })).cost?.disclosure).toEqual(
		disclosure,
	);
	const { entries } = await approver.call("audit.entries", { types: ["job.proposed"] });
	expect(entries.map(({ facts }) => facts.disclosure)).toEqual([disclosure]);

	expect(await althing(approver, "inbox")).toMatch(
		new RegExp(`${EXACT}: which of your records.*epsilon 0.1`),
	);
	const request = await althing(approver, "inbox", job, "--full");
	expect(request.indexOf(EXACT)).toBeLessThan(request.indexOf("epsilon 0.1,"));
	const brief = await althing(approver, "inbox", job);
	expect(brief).toMatch(/Who asks: +"Lakeside Clinic".*Shared exactly: .*Warning: .*Approve: .*--full/s);
	expect(brief).not.toContain("Reveals");
	for (const text of [request, checked, submitted, await althing(approver, "job", "show", job)]) {
		for (const { what } of disclosure?.items ?? []) expect(text).toContain(what);
		expect(text).toContain("up to 1,000 keys");
	}
});

it("checks a job file without proposing it, and says why one would be refused", {
	timeout: TEST_MS,
}, async () => {
	expect(checked).toMatch(/Cost here: +from epsilon 0 to 0\.1.* at delta .* cost differs from its epsilon/);
	const check = async (changes: object) => {
		const file = join(submitter.directory, "other.yaml");
		await writeFile(file, JSON.stringify({ ...JOB, ...changes }));
		return startCli(["--data-dir", submitter.directory, "job", "check", file]).ended;
	};
	expect(await check({ data: { ...JOB.data, records: 500 } })).toMatchObject({
		code: 6,
		stdout: expect.stringMatching(/Reveals \(exact.*Problem: .*vertical\.record_count/s),
	});
	expect(await check({ privacy: {} })).toMatchObject({
		code: 2,
		stderr: expect.stringContaining("other.yaml:1"),
	});
	expect((await submitter.call("job.list", {})).jobs).toHaveLength(1);
});

it.skipIf(CHROMIUM === undefined)(
	"shows exact disclosures first on the approval page, accessibly at every width",
	{ timeout: TEST_MS },
	async () => {
		const faults: string[] = [];
		const browser = await launchChromium();
		try {
			const page = await (await watchedContext(browser, faults)).newPage();
			await page.goto((await approver.call("dashboard.link", { role: "privacy_officer" })).url);
			await settled(page);
			await visit(page, `#/requests/${job}`);
			expect(await page.locator("main .card").first().textContent()).toMatch(
				/Shared exactly.*are exact.*Refuse.*Approve/s,
			);
			await page.getByText("What this job reveals").click();
			expect(await page.locator("main h3").first().textContent()).toBe("Exact, no differential privacy");
			expect(await page.locator("main").textContent()).toMatch(
				/How your keys are read.*Readable.*Format in the file/,
			);
			for (const look of ["light", "dark", "phone"] as const) {
				await setLook(page, look);
				faults.push(...(await violations(page)));
			}
		} finally {
			await browser.close();
		}
		expect(faults).toEqual([]);
	},
);

it("counts the job as an exact result once it starts, also after a restart", {
	timeout: TEST_MS,
}, async () => {
	const counts = async () => (await approver.call("budget.tree", {})).accounts.map((one) => one.exactResults);
	expect(new Set(await counts())).toEqual(new Set([0]));
	const { name } = await approver.call("job.show", { job });
	const { stderr } = await startCli(["--data-dir", approver.directory, "job", "approve", name]).ended;
	expect(stderr).toMatch(/Full statement: +althing job show /);
	await approver.untilCompleted(job);
	expect(await althing(approver, "job", "watch", job)).not.toMatch(/epsilon 0 /);
	await approver.stop();
	await approver.start();
	expect(new Set(await counts())).toEqual(new Set([1]));
	expect(await althing(approver, "budget", "show", "patients")).toContain(
		`1 job with results that are ${EXACT}`,
	);
});
