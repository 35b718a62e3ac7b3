/**
 * From a new member to finished models without a terminal, in Chromium. The cases build on each other.
 * Set ALTHING_PICTURES to a folder to get a screenshot of each page that is audited.
 */
import { mkdir, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Browser, Locator, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import type { Role } from "#node/api/common.ts";
import { Fleet } from "../fleet.ts";
import { writeExport } from "../patientExports.ts";
import { CHROMIUM, launchChromium, setLook, settled, violations, visit, watchedContext } from "./browser.ts";
import { ORGANIZATIONS } from "./federation.ts";

type Part = Page | Locator;

const button = (part: Part, name: string) => part.getByRole("button", { name, exact: true });
const link = (page: Page, name: string) => page.getByRole("main").getByRole("link", { name, exact: true });
const field = (part: Part, label: string) => part.getByLabel(label, { exact: true });

async function choose(part: Part, choices: Record<string, string>): Promise<void> {
	for (const [label, option] of Object.entries(choices))
		await field(part, label).selectOption({ label: option });
}

async function confirm(page: Page, label: string): Promise<void> {
	await button(page, label).click();
	await button(page.getByRole("dialog"), label).click();
}

async function auditPage(page: Page, name: string): Promise<void> {
	const folder = process.env.ALTHING_PICTURES;
	if (folder) {
		await page.evaluate(() => scrollTo(0, 0));
		await page.screenshot({ path: join(folder, `${name}.png`), fullPage: true });
	}
	expect(await violations(page)).toEqual([]);
}

async function readJobId(page: Page): Promise<string> {
	await page.waitForURL(/#\/jobs\//);
	return page.url().split("/").at(-1)!;
}

/** Calls a method with the page's session, and resolves with the error's code, if any. */
function callAsSession(
	page: Page,
	secret: string,
	method: string,
	data: object,
): Promise<string | undefined> {
	const url = new URL(`/rpc/v1/${method}`, page.url()).href;
	const answer = page.request.post(url, { data, headers: { authorization: `Bearer ${secret}` } });
	return answer.then(async (response) => (await response.json()).code);
}

describe.skipIf(CHROMIUM === undefined)(
	"an admin without a terminal",
	{ tags: "slow", timeout: 240_000 },
	() => {
		const faults: string[] = [];
		let browser: Browser;
		let fleet: Fleet;
		let exports: string;
		/** The admins' tabs, by node. */
		let admins: [Page, Page, Page];
		const secrets = new Map<Page, string>();

		/** Node 1 exports other names and units, and approves by policy. Node 2 is the newcomer, and asks a person. */
		beforeAll(async () => {
			exports = await mkdtemp(join(tmpdir(), "exports-"));
			const folders = ["northfield", "lakeside", "brigid"].map((name) => join(exports, name));
			for (const [index, folder] of folders.entries()) {
				const style = index === 1 ? "foreign" : undefined;
				await mkdir(join(folder, "2025"), { recursive: true });
				await writeExport(join(folder, "patients.csv"), 1 + index, style);
				await writeExport(join(folder, "2025", "spring.csv"), 4 + index, style);
				await writeExport(join(folder, "2025", "autumn.csv"), 7 + index, style);
			}
			await symlink(folders[1]!, join(folders[0]!, "other"));

			browser = await launchChromium();
			fleet = await Fleet.start(3, (index) => ({
				organization: ORGANIZATIONS[index]!,
				data: { folders: [folders[index]!] },
				policy: { autoApproveJobs: index !== 2 },
			}));
			const founder = fleet.node(0);
			const rules = { privacyFloor: { allowExactResults: true } };
			await founder.call("federation.create", { name: "oncology-network", rules });
			await fleet.join(founder, fleet.node(1));
			await fleet.connected(fleet.nodes.slice(0, 2));
			await fleet.join(founder, fleet.node(2));
			for (const node of fleet.nodes)
				await node.untilFederation(
					"three members",
					({ members }) => members.filter((one) => one.connected).length === 3,
				);
			admins = [await signIn(0, "admin"), await signIn(1, "admin"), await signIn(2, "admin")];
		});
		afterAll(async () => {
			await browser?.close();
			await fleet?.end();
			await rm(exports, { recursive: true });
		});
		afterEach(async ({ task }) => {
			// A timeout does not say which error the page shows instead.
			if (task.result?.state === "fail")
				for (const page of admins) faults.push(...(await page.locator("main .notice").allTextContents()));
			expect(faults.splice(0)).toEqual([]);
		});

		async function signIn(node: number, role: Role): Promise<Page> {
			const page = await (await watchedContext(browser, faults)).newPage();
			const opened = page.waitForResponse(/\/dashboard\/session$/).then((response) => response.json());
			await page.goto((await fleet.node(node).call("dashboard.link", { role })).url);
			secrets.set(page, (await opened).secret);
			await settled(page);
			return page;
		}

		async function openRequest(node: 1 | 2, job: string): Promise<Page> {
			await fleet.node(node).untilEvent("job.approval_wanted", (event) => event.job === job);
			await visit(admins[node], `#/requests/${job}`);
			return admins[node];
		}

		async function approveWithFiles(job: string, name: string): Promise<void> {
			for (const node of [1, 2] as const) {
				const page = await openRequest(node, job);
				await button(page, "Select the file").click();
				await button(page, "2025/").click();
				await button(page, name).waitFor();
				if (node === 1) await auditPage(page, "name-file");
				await button(page, name).click();
				await button(page, "Check the file").click();
				if (node === 1) await button(page, "Accept the mapping").click();
				await page.getByText("The file is registered.").waitFor();
				await confirm(page, "Approve");
				await readJobId(page);
			}
		}

		it("confirms the charter with the hash on another member's page", async () => {
			const [, member, newcomer] = admins;
			await visit(member, "#/charter");
			const hash = (await member.getByRole("main").locator("code").textContent())!;

			await link(newcomer, "Confirm the charter").click();
			await newcomer.getByText("Exact results have no differential privacy.").waitFor();
			expect(await newcomer.getByText(hash).isVisible()).toBe(false);
			await auditPage(newcomer, "charter");
			await button(newcomer, "Enter a member’s hash").click();
			await field(newcomer, "Charter hash").fill("0".repeat(64));
			await button(newcomer, "Confirm").click();
			await newcomer.getByText("federation.charter_mismatch").waitFor();
			await field(newcomer, "Charter hash").fill(hash);
			await button(newcomer, "Confirm").click();

			await newcomer.getByText("This charter is unconfirmed").waitFor({ state: "detached" });
			expect(await fleet.node(2).call("federation.show", {})).not.toHaveProperty("unconfirmed");
		});

		it("describes and registers a file, sets its budget, and publishes its schema", async () => {
			const [page] = admins;
			await link(page, "Register the first one.").click();
			await button(page, "patients.csv").waitFor();
			expect(await button(page, "other/").count()).toBe(0);
			await auditPage(page, "choose-file");
			await button(page, "patients.csv").click();
			await choose(page, { Label: "died" });
			await field(page, "Categories of died").fill("no, yes");
			await button(page, "Check the schema").click();
			await page.getByText("or ignore them: age, marker, days, sex, weight.").waitFor();
			expect(await button(page, "Register").isDisabled()).toBe(true);

			for (const [name, max] of Object.entries({ age: 110, marker: 20, days: 3650, weight: 250 })) {
				await field(page, `Minimum of ${name}`).fill("0");
				await field(page, `Maximum of ${name}`).fill(String(max));
			}
			await field(page, "Unit of age").fill("years");
			await page.getByLabel("Copy from the file for sex").check();
			await field(page, "Purpose of processing").fill("Predict mortality");
			await button(page, "Check the schema").click();
			await page.getByText("copied from the records, without differential privacy").first().waitFor();
			await auditPage(page, "register-file");
			await setLook(page, "phone");
			await auditPage(page, "register-file-phone");
			await setLook(page, "light");
			await button(page, "Register").click();

			await button(page, "Change limit").click();
			await field(page, "Epsilon").fill("6");
			await button(page.getByRole("dialog"), "Change limit").click();
			await page.getByText("Epsilon 6 at delta").waitFor();
			await confirm(page, "Publish");
			await button(page, "Unpublish").waitFor();
			await auditPage(page, "dataset");
			const node = fleet.node(0);
			expect(await node.call("data.show", { name: "patients" })).toMatchObject({
				rows: 600,
				records: { label: { classes: ["no", "yes"] } },
			});
			expect(await node.call("processing.show", { dataset: "patients" })).toMatchObject({
				purpose: "Predict mortality",
			});
		});

		it("registers the other members' files with that schema", async () => {
			for (const node of [1, 2] as const) {
				const page = admins[node];
				await visit(page, "#/datasets");
				await link(page, "Register a file").click();
				await button(page, "patients.csv").click();
				await choose(page, { "Take the schema from": `patients, as published by ${ORGANIZATIONS[0]}` });
				await page
					.getByText(node === 1 ? `Your column "Gender" corresponds to the schema's "sex".` : "The file fits")
					.waitFor();
				await auditPage(page, `published-schema-${node}`);
				if (node === 1) {
					expect(await button(page, "Register").isDisabled()).toBe(true);
					await page.getByRole("combobox", { name: "states a unit" }).selectOption("lb to kg (× 0.4536)");
				}
				await button(page, "Register").click();
				await link(page, "Use in a job").waitFor();
			}

			const [own, mapped] = await Promise.all(
				[0, 1].map((node) => fleet.node(node).call("data.show", { name: "patients" })),
			);
			expect(mapped!.records).toEqual(own!.records);
			expect(mapped!.mapping).toMatchObject({
				weight: { column: "weight_lb", factor: 0.45359237 },
				died: { column: "Deceased" },
			});
		});

		it("gives the other roles none of this, and keeps an admin's session in the allowed folder", async () => {
			const path = join(exports, "northfield", "patients.csv");
			const calls = (file: string) => ({
				"data.draft": { path: file },
				"data.add": { name: "copy", path: file, description: "digits-8x8" },
				"data.match": { path: file, schema: {} },
				"train.start": { file: { path: file }, label: "died", epsilon: 1 },
			});
			for (const role of ["privacy_officer", "data_scientist", "auditor"] as const) {
				await using page = await signIn(0, role);
				await visit(page, "#/datasets/new/file");
				await page.getByText("Only an admin can register a file.").waitFor();
				await visit(page, "#/datasets/patients");
				await link(page, "patients").first().waitFor();
				expect(await page.getByText(/^(Remove|How the file was read)$/).count()).toBe(0);
				await visit(page, "#/new-job/file");
				expect(await page.getByText(/^(Train on a file|Data file)$/).count()).toBe(0);
				for (const [method, params] of Object.entries({ ...calls(path), "file.list": {} }))
					expect([method, await callAsSession(page, secrets.get(page)!, method, params)]).toEqual([
						method,
						"rpc.forbidden",
					]);
			}

			const [admin] = admins;
			const outside = join(exports, "northfield", "other", "patients.csv");
			for (const [method, params] of Object.entries(calls(outside)))
				expect([method, await callAsSession(admin, secrets.get(admin)!, method, params)]).toEqual([
					method,
					"file.not_allowed",
				]);
			expect((await fleet.node(0).call("data.draft", { path: outside })).columns).toHaveLength(6);
		});

		it.each([
			["a number, with noise", { Label: "weight" }, { data: { label: "weight" } }],
			[
				"a class without noise, leaving out each site",
				{ Protection: "No noise", Validation: "Also by leaving out each site" },
				{ leaveSitesOut: true },
			],
		])("lets a data scientist train %s", async (_, choices, expected) => {
			await using page = await signIn(0, "data_scientist");
			await visit(page, "#/datasets/patients");
			await link(page, "Use in a job").click();
			await choose(page, choices);
			if (!("Protection" in choices)) await field(page, "Rounds").fill("3");
			await page.getByText("Ready to submit").waitFor();
			await confirm(page, "Submit");
			const job = await readJobId(page);
			await confirm(await openRequest(2, job), "Approve");

			expect((await fleet.node(0).untilCompleted(job, 180_000)).spec).toMatchObject(expected);
			await link(page, "Model").click();
			await page.waitForURL(/#\/models\//);
		});

		it("proposes a private survival model on files, which the members name from their folders", async () => {
			const [page] = admins;
			await visit(page, "#/new-job");
			await link(page, "Train on a file").click();
			await button(page, "2025/").click();
			await button(page, "spring.csv").click();
			await choose(page, { Predict: "The time to an event", Time: "days", Event: "died" });
			await choose(page, { "Kind of marker": "Ignored" });
			await field(page, "Epsilon").fill("5");
			await field(page, "Rounds").fill("50");
			await confirm(page, "Train");
			await button(page, "Measure the file").click();
			await button(page, "Propose it").waitFor();
			expect(await page.getByRole("table", { name: "Proposed columns" }).textContent()).not.toContain(
				"marker",
			);
			await auditPage(page, "train-file");
			await button(page, "Propose it").click();
			await link(page, "Show the job").click();
			const measurement = await readJobId(page);
			await approveWithFiles(measurement, "spring.csv");

			await fleet.node(0).untilCompleted(measurement);
			await link(page, "Show the training").click();
			await page.waitForURL((url) => !url.hash.endsWith(measurement));
			const { spec } = await fleet.node(0).untilCompleted(await readJobId(page));
			expect(spec).toMatchObject({ data: { time: "days" } });
			await link(page, "Model").waitFor();
		});

		it("spends nothing if the measurement is declined, and trains alone without noise", async () => {
			const [page] = admins;
			await visit(page, "#/new-job/file");
			await button(page, "2025/").click();
			await button(page, "autumn.csv").click();
			await choose(page, { Label: "weight" });
			await field(page, "Epsilon").fill("5");
			await confirm(page, "Train");
			await button(page, "Measure the file").waitFor();
			await button(page, "Cancel").click();
			await page.getByText("No privacy budget was spent.").waitFor();

			await choose(page, { "Train with": "This organization alone", Protection: "No noise" });
			await confirm(page, "Train");
			await link(page, "Show the job").waitFor();
			await auditPage(page, "train-file-alone");
			await link(page, "Show the job").click();
			await fleet.node(0).untilCompleted(await readJobId(page));
			await link(page, "Model").waitFor();
		});

		it("asks for the declarations that a small file needs", async () => {
			const [page] = admins;
			const rows = Array.from({ length: 60 }, (_, row) => `${20 + row * 0.7},${row % 3 ? "no" : "yes"}`);
			await writeFile(join(exports, "northfield", "small.csv"), ["age,ill", ...rows].join("\n"));
			await visit(page, "#/new-job");
			await link(page, "Train on a file").click();
			await button(page, "small.csv").click();
			await choose(page, { Label: "ill", "Train with": "This organization alone" });
			await field(page, "Rounds").fill("50");
			await confirm(page, "Train");
			await page.getByText("Under Columns, choose a kind for each of these").waitFor();
			await auditPage(page, "small-file");

			await choose(page, { "Kind of age": "Number", "Kind of ill": "Category" });
			await field(page, "Minimum of age").fill("0");
			await field(page, "Maximum of age").fill("110");
			await field(page, "Categories of ill").fill("no, yes");
			await confirm(page, "Train");
			await link(page, "Show the job").waitFor();
			expect((await fleet.node(0).call("data.show", { name: "small" })).records).toMatchObject({
				features: { columns: [{ name: "age", bounds: [0, 110] }] },
			});
		});
	},
);
