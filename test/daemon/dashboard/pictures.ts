/** Pictures of the dashboard's pages, and what axe finds on them. */
import { execFileSync } from "node:child_process";
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import axe from "axe-core";
import type { Page } from "playwright-core";
import type { Role } from "#node/api/common.ts";
import type { RpcClient } from "#node/rpc/client.ts";
import { loadAssets } from "#node/rpc/dashboard/assets.ts";
import { audit, type Look, launchChromium, setLook, settled, visit, watchedContext } from "./browser.ts";

interface Wanted {
	readonly role: Role;
	/** Without `#/`. None: every page. */
	readonly addresses: readonly string[];
	readonly looks: readonly Look[];
	readonly axe: boolean;
	readonly out: string;
}

/** Writes `PAGE-LOOK.png` and `axe.json`. Resolves with the faults and violations that it met. */
export async function takePictures(client: RpcClient, wanted: Wanted): Promise<string[]> {
	const faults: string[] = [];
	const pages = [];
	await mkdir(wanted.out, { recursive: true });
	await using browser = await launchChromium();
	const page = await (await watchedContext(browser, faults)).newPage();
	await serveFromSources(page);
	await page.goto((await client.call("dashboard.link", { role: wanted.role })).url);
	await settled(page);
	for (const address of wanted.addresses.length > 0 ? wanted.addresses : await everyPage(page, client)) {
		await visit(page, `#/${address}`);
		const name = address.replaceAll(/([0-9a-f]{6})[0-9a-f]+/g, "$1").replaceAll(/\W+/g, "-") || "overview";
		for (const look of wanted.looks) {
			await setLook(page, look);
			const path = join(wanted.out, `${name}-${look}.png`);
			await page.screenshot({ path, fullPage: true, caret: "initial" });
			console.log(path);
			if (wanted.axe) pages.push({ page: name, look, ...(await audit(page)) });
		}
	}
	const report = { axe: axe.version, chromium: browser.version(), role: wanted.role, faults, pages };
	if (wanted.axe) await writeFile(join(wanted.out, "axe.json"), JSON.stringify(report, null, "\t"));
	return [
		...faults,
		...pages.flatMap(({ page, look, violations }) => violations.map((one) => `${page}, ${look}: ${one}`)),
	];
}

/** Writes a job's Word report, and `word-PAGE.png` as LibreOffice shows it. Needs `soffice` and `pdftoppm`. */
export async function pictureWordReport(client: RpcClient, job: string, out: string): Promise<void> {
	const { base64 } = await client.call("job.report", { job, format: "docx" });
	await writeFile(join(out, "word.docx"), base64, "base64");

	execFileSync("soffice", ["--headless", "--convert-to", "pdf", "word.docx"], { cwd: out });
	execFileSync("pdftoppm", ["-r", "80", "-png", "word.pdf", "word"], { cwd: out });
}

/** The node has the files as they were when it was built. */
async function serveFromSources(page: Page): Promise<void> {
	const assets = await loadAssets();
	for (const name of ["app.js", "app.css"]) {
		const file = assets(name, "")!;
		const answer = { contentType: file.headers!["content-type"]!, body: file.body as Buffer };
		await page.route(`**/dashboard/${name}`, (route) => route.fulfill(answer));
	}
}

/** Those of the navigation, and one of each kind below them. */
async function everyPage(page: Page, client: RpcClient): Promise<string[]> {
	const links = page.getByRole("navigation", { name: "Pages", exact: true }).getByRole("link");
	const listed = await links.evaluateAll((all) => all.map((link) => link.getAttribute("href")!.slice(2)));
	const { jobs } = await client.call("job.list", {});
	const completed = jobs.filter(({ state }) => state === "completed").map(({ id }) => id);
	const proposed = jobs.filter(({ state }) => state === "proposed").slice(0, 1);
	const dataset = jobs[0]?.dataset;
	const trained = jobs.some(({ technique }) => technique !== "study") ? completed.slice(-1) : [];
	const below = [
		...proposed.map(({ id }) => `requests/${id}`),
		`budgets/${dataset}`,
		`datasets/${dataset}`,
		"compliance/hipaa/HIPAA-S09",
		`jobs/${completed.at(-1)}`,
		...trained.map((id) => `models/${id}`),
		`compare?jobs=${completed.slice(-2).join()}`,
	];
	return [...listed, ...below.filter((address) => listed.includes(address.split(/[/?]/)[0]!))];
}
