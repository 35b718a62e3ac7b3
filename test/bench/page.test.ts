import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { publishedCommit } from "../../bench/machine.ts";
import { generatePages } from "../../bench/page.ts";
import { describeRun, pagesWith, type Run, readPage, withSection } from "../../bench/results/results.ts";

const run: Run = { ...describeRun(), version: "9.9", commit: "a" };

function recording(Result: string, changes: Partial<Run> = {}) {
	return { run: { ...run, ...changes }, setting: "3 nodes", rows: [{ Result }] };
}

async function mainPage(results: Parameters<typeof pagesWith>[0]): Promise<string> {
	return (await pagesWith(results))["docs/reference/benchmarks.md"];
}

it("the benchmark pages are up to date (npx node bench/page.ts)", { tags: "slow" }, async () => {
	for (const [path, text] of Object.entries(await generatePages())) expect(await readPage(path)).toBe(text);
});

it("states the conditions once if all tables of a page share them", async () => {
	const page = await mainPage({
		defaults: recording("2 s", { load: 0.5 }),
		steady: recording("3 s", { load: 0.25 }),
	});
	expect(page.match(/\*\*version 9\.9\*\* \(commit a\).*Machine: .* at most 0\.5\./g)).toHaveLength(1);
	expect(page.match(/Machine: /g)).toHaveLength(1);
	expect(page).toContain("Setup: 3 nodes.\n\n| Result |\n| --- |\n| 2 s |");
});

it.each([{ commit: "b" }, { machine: { ...run.machine, cores: 99 } }])(
	"states each table's conditions if another has %j",
	async (other) => {
		expect(await mainPage({ defaults: recording("2 s"), steady: recording("3 s", other) })).toMatch(
			/with \*\*version 9\.9\*\* \(commit a\).*3 nodes\.\n\n\| Result \|\n\| --- \|\n\| 2 s \|\n\nMachine: /,
		);
	},
);

it("says when the measured build is unpublished", async () => {
	const page = await mainPage({ defaults: recording("2 s", { commit: undefined }) });
	expect(page).toContain("an unpublished development build of **version 9.9** on");
});

it("shows a run's caveat above its table", async () => {
	const page = await mainPage({ peers: { ...recording("2 s"), caveat: "Outdated." } });
	expect(page).toContain("Outdated.\n\n| Result |");
});

it("puts each table on its own page", async () => {
	const pages = await pagesWith({ members: recording("7 days") });
	expect(pages["docs/reference/benchmarks-at-scale.md"]).toContain("| 7 days |");
	expect(pages["docs/reference/benchmarks.md"]).not.toContain("| 7 days |");
});

it("shows recordings in one table only if they come from one run", async () => {
	const withLoopbackOf = (commit: string) =>
		mainPage({ distant: recording("1 s"), loopback: recording("2 s", { commit }) });
	expect(await withLoopbackOf("a")).toContain("| 1 s |\n| 2 s |");
	expect(await withLoopbackOf("b")).toMatch(/\| 1 s \|\n\n.*commit b.*\| 2 s \|/s);
});

it("replaces a section's text", async () => {
	const page = await readPage("bench/README.md");
	const written = withSection(page, "commands", "new");
	expect(withSection(withSection(page, "commands", "old"), "commands", "new")).toBe(written);
});

it("refuses a page without markers", () => {
	expect(() => withSection("# Benchmarks", "defaults", "")).toThrow("no markers");
});

it("names a commit only if it is published and holds the measured code", () => {
	const checkout = mkdtempSync(join(tmpdir(), "althing-bench-"));
	onTestFinished(() => rmSync(checkout, { recursive: true }));
	const identity = ["-c", "user.name=Test", "-c", "user.email=test@example.org"];
	const git = (...args: string[]) =>
		execFileSync("git", [...identity, ...args], { cwd: checkout, encoding: "utf8" }).trim();
	const commit = (text: string, ...paths: string[]) => {
		for (const path of paths) writeFileSync(join(checkout, path), text);
		git("add", ".");
		git("commit", "--quiet", "--message", text);
	};
	mkdirSync(join(checkout, "bench/results"), { recursive: true });
	git("init", "--quiet");
	commit("first", "code.ts");
	expect(publishedCommit(checkout)).toBeUndefined();

	const published = git("rev-parse", "HEAD");
	git("update-ref", "refs/remotes/origin/main", published);
	commit("recorded", "bench/README.md", "bench/results/results.json");
	expect(publishedCommit(checkout)).toBe(published);

	commit("another method", "bench/method.ts");
	expect(publishedCommit(checkout)).toBeUndefined();
	git("update-ref", "refs/remotes/origin/main", "HEAD");
	expect(publishedCommit(checkout)).toBe(published);

	writeFileSync(join(checkout, "code.ts"), "edited");
	expect(publishedCommit(checkout)).toBeUndefined();
	commit("edited", "code.ts");
	expect(publishedCommit(checkout)).toBeUndefined();
});
