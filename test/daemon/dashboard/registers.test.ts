/**
 * A privacy officer's work without a terminal, in order, from the sign-in to a retraining. It has its own federation,
 * because it erases the data. Set ALTHING_PICTURES to a directory to keep a picture of each step.
 */
import { createHash } from "node:crypto";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Browser, Locator, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import type { Role } from "#node/api/common.ts";
import { addDataset } from "#node/cli/data/addDataset.ts";
import { freePort } from "#node/network/freePort.ts";
import { digitsSlice, Fleet, type FleetNode } from "../fleet.ts";
import { CHROMIUM, launchChromium, setLook, settled, violations, visit, watchedContext } from "./browser.ts";
import { completeJob, ORGANIZATIONS, proposeJob } from "./federation.ts";

const dataset = "digits-8x8";
const PURPOSE = "Read handwritten dosages <img src=x onerror=alert(1)>";
const DOCUMENT = { name: "signed.txt", mimeType: "text/plain", buffer: Buffer.from("Signed") };

const faults: string[] = [];
let browser: Browser;
let fleet: Fleet;
let node: FleetNode;
let port: number;
let baseline: string;
let page: Page;
let reference: string;

const button = (name: string, within: Page | Locator = page) =>
	within.getByRole("button", { name, exact: true });
const link = (name: string) => page.getByRole("link", { name, exact: true });
const row = (hasText: string) => page.getByRole("row").filter({ hasText }).first();
const dialog = () => page.getByRole("dialog");
const field = (label: string) => dialog().getByLabel(label, { exact: true });
const latest = async (type: string) =>
	(await node.call("audit.entries", { types: [type], limit: 1 })).entries[0];

async function fill(fields: Record<string, string>): Promise<void> {
	for (const [label, value] of Object.entries(fields)) {
		const isChoice = await field(label).evaluate(({ tagName }) => tagName === "SELECT");
		await (isChoice ? field(label).selectOption(value) : field(label).fill(value));
	}
}

async function save(verb = "Save"): Promise<void> {
	await button(verb, dialog()).press("Enter");
	await dialog().waitFor({ state: "detached" });
}

/** Submits the dialog, and returns the error that it shows. */
async function refusal(verb = "Save"): Promise<string | null> {
	await button(verb, dialog()).press("Enter");
	return dialog().getByRole("alert").textContent();
}

/** Checks the page at a phone's width, where it is most likely to break. */
async function inspect(step: string): Promise<void> {
	const { ALTHING_PICTURES } = process.env;
	for (const look of ["phone", "light"] as const) {
		await setLook(page, look);
		if (look === "phone") expect.soft(await violations(page), step).toEqual([]);
		if (ALTHING_PICTURES)
			await page.screenshot({ path: join(ALTHING_PICTURES, `${step}-${look}.png`), caret: "initial" });
	}
}

async function signIn(name: string, role: Role) {
	const created = await node.call("token.create", { name, role });
	await page.getByLabel("Access token").fill(` ${created.token} `);
	await page.keyboard.press("Enter");
	await page.locator(".person").getByText(name, { exact: true }).waitFor();
	await settled(page);
	return created;
}

/** Opens the first control whose check has a remedy. */
async function visitControl(check: string): Promise<void> {
	const { laws } = await node.call("compliance.status", {});
	const control = laws
		.flatMap(({ controls }) => controls)
		.find(({ checks }) => checks.some(({ id, remedy }) => id === check && remedy))!;
	await visit(page, `#/compliance/${control.law}/${control.id}`);
}

async function outcomeOf(check: string): Promise<string | undefined> {
	const { laws } = await node.call("compliance.status", {});
	const checks = laws.flatMap(({ controls }) => controls).flatMap(({ checks }) => checks);
	return checks.find(({ id }) => id === check)?.outcome;
}

describe.skipIf(CHROMIUM === undefined)("a privacy officer without a terminal", () => {
	beforeAll(async () => {
		port = await freePort();
		fleet = await Fleet.start(ORGANIZATIONS.length, (index) => ({
			organization: ORGANIZATIONS[index]!,
			budgets: { epsilon: 24, delta: 1e-5 },
			policy: { autoApproveJobs: index !== 0, retrainNeedsSecondPerson: true },
			dashboard: index === 0 ? { port } : undefined,
		}));
		node = fleet.node(0);
		await fleet.found();
		await fleet.addDigits();
		baseline = await completeJob(fleet, { name: "digits-baseline", rounds: 1, epsilon: 2 });
		browser = await launchChromium();
		page = await (await watchedContext(browser, faults)).newPage();
	});
	afterAll(async () => {
		await browser?.close();
		await fleet?.end();
	});
	afterEach(() => expect(faults.splice(0)).toEqual([]));

	it("signs in with a token that the browser does not keep", async () => {
		const urls: string[] = [];
		page.on("request", (request) => urls.push(request.url()));
		await page.goto(`http://127.0.0.1:${port}/`);
		await page.getByLabel("Access token").fill("althing_mistyped");
		await button("Sign in").click();
		await page.getByText("The access token is not known to this node.").waitFor();
		await inspect("sign-in");

		const { token } = await signIn("ann", "privacy_officer");
		const kept = await page.evaluate(() => JSON.stringify([sessionStorage, localStorage, document.cookie]));
		expect([kept, ...urls, await page.content()].join()).not.toContain(token);
		expect(await latest("session.opened")).toMatchObject({
			actor: "ann",
			facts: { role: "privacy_officer" },
		});
	});

	it("goes from a control to the record of processing", async () => {
		await visitControl("data.legal_basis");
		await inspect("control");
		await link("Record purpose and legal basis").first().click();
		await button("Edit").press("Enter");
		await fill({
			Purpose: PURPOSE,
			"Legal basis": "public_task",
			"Categories of people": `adult inpatients\n${"x".repeat(101)}`,
			"Categories of data": "handwriting samples\ndosages",
			"Special categories": "some",
			"Special or sensitive categories": "health",
			"Condition for special categories": "research",
			"Retention date": "2099-12-31",
			"Transfers to third countries": "none",
			"Research sponsor": "Research Office, 1 Main Street",
			"Permission under HIPAA": "limited_data_set",
		});
		expect(await refusal()).toContain("Categories of people, item 2: ");
		await inspect("processing-form");
		await fill({ "Categories of people": "adult inpatients" });
		await save();

		await page.getByText(PURPOSE).waitFor();
		await inspect("processing");
		expect(await node.call("processing.show", { dataset })).toEqual({
			purpose: PURPOSE,
			legalBasis: "public_task",
			subjects: ["adult inpatients"],
			categories: ["handwriting samples", "dosages"],
			specialCategories: ["health"],
			specialCondition: "research",
			retainUntil: "2099-12-31",
			transfers: "none",
			sponsor: "Research Office, 1 Main Street",
			hipaaPermission: "limited_data_set",
		});
		expect(await outcomeOf("data.legal_basis")).toBe("passed");
	});

	it("keeps a colleague's change to another field", async () => {
		await button("Edit").click();
		await node.call("processing.state", { dataset, statement: { legalBasis: "consent" } });
		await fill({ "Retention date": "2098-12-31" });
		await save();
		expect(await latest("processing.stated")).toMatchObject({
			actor: "ann",
			facts: { legalBasis: "consent", retainUntil: "2098-12-31", specialCondition: "research" },
		});
	});

	it("records agreements, and ends one early", async () => {
		await visitControl("members.agreements");
		await link("Record an agreement").first().click();
		for (const member of ORGANIZATIONS.slice(1)) {
			await button("Record", row(member)).click();
			await fill({
				"In force from": "2020-01-01",
				"Expires on": "2019-01-01",
				Country: "de",
				Location: "Contracts, 12",
			});
			await field("Document").setInputFiles(DOCUMENT);
			expect(await refusal()).toContain("would end before it begins");
			await fill({ "Expires on": "2099-01-01" });
			await save();
			await row(member).getByText("In force").waitFor();
		}
		expect(await outcomeOf("members.agreements")).toBe("passed");

		await button("Update", row(ORGANIZATIONS[2])).click();
		await fill({ "Expires on": "2021-01-01" });
		await inspect("agreement-form");
		await save();
		await row(ORGANIZATIONS[2]).getByText("Not in force").waitFor();
		await inspect("agreements");
		const documentSha256 = createHash("sha256").update(DOCUMENT.buffer).digest("hex");
		expect((await latest("compliance.agreement"))?.facts).toMatchObject({
			country: "DE",
			documentSha256,
			reference: "Contracts, 12",
		});
		expect(await outcomeOf("members.agreements")).toBe("failed");
	});

	it("records the organization's profile", async () => {
		await visitControl("organization.profile");
		await link("Record the profile").first().click();
		await button("Edit").click();
		await fill({
			"Legal name": "Northfield Hospital Trust",
			Country: "IE",
			Contact: "privacy@northfield.example",
		});
		expect(await refusal()).toContain("Legal roles: ");
		await field("Controller").check();
		await inspect("profile-form");
		await save();
		expect(await outcomeOf("organization.profile")).toBe("passed");
	});

	it("tracks subject requests and their deadlines", async () => {
		await link("Subject requests").click();
		await button("Record a request").click();
		await fill({ Law: "hipaa", Right: "accounting", "Received on": "2020-01-01" });
		await save();
		await row("2020-03-01").getByText("Overdue").waitFor();
		expect(await button("Extend").count()).toBe(0);

		await button("Record a request").click();
		await fill({ Right: "erasure", Dataset: dataset });
		await inspect("request-form");
		await save();
		await button("Extend").click();
		await save("Extend");
		await row("Erasure").getByText("extended").waitFor();
		await inspect("requests");
		const [, erasure] = (await node.call("request.list", {})).requests;
		expect(erasure).toMatchObject({ law: "gdpr", right: "erasure", dataset, isExtended: true });
		reference = erasure!.reference;

		await visit(page, "#/");
		await page.getByText("Overdue since 2020-03-01").waitFor();
		await inspect("overview");
		await link("Open subject requests").click();
		await button("Close", row("Overdue")).click();
		await fill({ Outcome: "no_records" });
		await save("Close request");
		await row("Closed late").getByText("No records").waitFor();
	});

	it("shows what an erasure reaches, and erases only after confirmation", async () => {
		const path = join(node.directory, "others.csv");
		await writeFile(path, digitsSlice(1, 3));
		await node.call("data.add", {
			name: "others",
			path,
			description: dataset,
			budgetOf: dataset,
			reason: "one ward",
		});
		const waiting = await proposeJob(fleet, { name: "digits-waiting", rounds: 1, epsilon: 1 });
		expect(await node.call("erasure.show", { dataset })).toMatchObject({
			removes: [dataset, "others"],
			shared: ["others"],
			stops: [{ job: waiting }],
			jobs: [{ job: baseline }],
			retrainable: [],
		});

		await row(reference).getByRole("link", { name: "Erasure" }).click();
		await inspect("erasure");
		await button("Erase").click();
		for (const reached of ["others", "digits-waiting", "digits-baseline", ORGANIZATIONS[1]])
			expect(await dialog().textContent()).toContain(reached);
		const incomplete = dialog().locator("input:invalid");
		await fill({ "Dataset’s name": "digits" });
		expect(await incomplete.count()).toBe(2);
		await fill({ "Dataset’s name": dataset });
		await dialog().getByRole("checkbox").check();
		await inspect("erasure-form");
		await save("Erase");

		await page.getByText("Withdrew 2 datasets and stopped 1 job.").waitFor();
		await button("Retrain").waitFor();
		await inspect("erased");
		expect(await latest("erasure.ordered")).toMatchObject({ actor: "ann", dataset, facts: { reference } });
		expect((await node.call("data.list", {})).datasets).toEqual([]);
	});

	it("retrains only with a second person", async () => {
		const path = join(node.directory, "digits.csv");
		await writeFile(path, (await readFile(path, "utf8")).split("\n").toSpliced(1, 1).join("\n"));
		await addDataset(node.client, { name: dataset, path, description: dataset });
		await button("Retrain").click();
		await fill({ "Start from": "other", "Model’s hash": await node.modelHash(baseline) });
		expect(await refusal("Request approval")).toContain("or choose another starting model");
		await fill({ "Start from": "random" });
		await save("Request approval");
		await page.getByText("Needs a second person").waitFor();
		expect(await button("Approve").count()).toBe(0);

		await button("Sign out").click();
		await signIn("bob", "privacy_officer");
		await button("Approve").click();
		await page.getByText("The dataset has been registered again.").waitFor();
		await inspect("second-person");
		await save("Approve");
		await page.getByText("digits-baseline has been proposed again.").waitFor();
		expect(await latest("erasure.retraining_approved")).toMatchObject({
			actor: "bob",
			facts: { requestedBy: "ann" },
		});
		expect((await node.call("erasure.show", { dataset })).retrainable).toEqual([]);
	});

	it("records the review of a crash", async () => {
		await node.kill();
		await node.start();
		await signIn("cy", "privacy_officer");
		await visitControl("node.orderly");
		await button("Record the review").click();
		await field("Document").setInputFiles(DOCUMENT);
		await save();
		expect(await outcomeOf("node.orderly")).toBe("passed");
	});

	it("offers an auditor no action, and ends with the token", async () => {
		await button("Sign out").click();
		const { view } = await signIn("dee", "auditor");
		for (const tab of ["processing", "agreements", "requests", `erasure/${dataset}`, "organization"]) {
			await visit(page, `#/registers/${tab}`);
			await page.locator("main h2").first().waitFor();
			expect(await page.locator("main [aria-haspopup]").count()).toBe(0);
		}

		await node.call("token.revoke", { id: view.id });
		await visit(page, "#/jobs");
		await page.getByText("The session has ended.").waitFor();
	});
});
