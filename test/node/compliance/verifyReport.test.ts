import { mkdtemp, open, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { toHex } from "#crypto/encoding/cbor.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import { verifyReport } from "#node/compliance/reporting/verifyReport.ts";
import { SOFTWARE } from "#node/version.ts";
import { readFonts } from "#node/workers/pdfFonts.ts";
import { logKeyOf, noteOf, signHead } from "#protocols/audit/witnessing/keys.ts";
import { writeBundleHeader } from "#src/audit/bundle/bundleHeader.ts";
import { encodeEntry, type FactsOf } from "#src/audit/entry.ts";
import { formatPolicy, parsePolicy } from "#src/audit/notes/policy.ts";
import { render } from "#src/compliance/reporting/render.ts";
import { type ReportOrder, ReportReader } from "#src/compliance/reporting/reportReader.ts";
import { resultsDigest } from "#src/compliance/reporting/results.ts";
import { keysOf, logOf as treeOf } from "../../src/audit/madeLogs.ts";
import { added, logOf, trained } from "../../src/compliance/reporting/story.ts";
import { runCli } from "../cli/cli.ts";

const STORY = [added("heart"), ...trained("first", "heart"), ...trained("second", "heart")];

interface Issue {
	readonly order?: Partial<ReportOrder>;
	/** Changes the file before the node logs it. */
	readonly edit?: (text: string) => string;
	readonly logged?: Partial<FactsOf<"report.made">>;
	/** Changes each line of the log before it is signed. */
	readonly editEntry?: (line: string) => string;
}

/** Writes a report, a signed log that records it, and the policy. */
async function issue({ order, edit, logged, editEntry = String }: Issue = {}) {
	const usual = { software: SOFTWARE, scope: {}, format: "html" } as const;
	const reader = new ReportReader({ ...usual, laws: ["hipaa"], ...order });
	for (const entry of logOf(STORY)) reader.add(encodeEntry(entry));
	const report = reader.report({ verified: true });
	const rendered = Buffer.from(await render(report, readFonts));
	const bytes = edit === undefined ? rendered : Buffer.from(edit(rendered.toString()));

	const { laws, format, logSize } = report.recipe;
	const digests = { sha256: toHex(sha256(bytes)), resultsSha256: resultsDigest(report) };
	const facts = { laws, format, logSize, ...digests, ...logged };
	const entries = logOf([...STORY, { type: "report.made", facts }]);
	const tree = treeOf(entries.map((entry) => editEntry(Buffer.from(encodeEntry(entry)).toString())));
	const head = signHead(keysOf(0), tree.head());
	const header = await writeBundleHeader(tree, { ...head, note: noteOf(head) }, { from: 0, to: head.size });
	const policy = formatPolicy({ key: logKeyOf(head.keys), owner: "A" }, [], 0);

	const directory = await mkdtemp(join(tmpdir(), "althing-report-"));
	onTestFinished(() => rm(directory, { recursive: true }));
	const file = (name: string) => join(directory, name);
	await writeFile(file("report"), bytes);
	await writeFile(file("log"), `${header}${tree.lines.join("\n")}\n`);
	await writeFile(file("policy"), policy);

	return {
		rendered,
		file,
		command: (...flags: string[]) =>
			runCli(["compliance", "verify", file("report"), file("log"), "--policy", file("policy"), ...flags]),
		async verify(allowsOtherText: boolean, given = bytes) {
			const bundle = await open(file("log"));
			const trust = { policy: parsePolicy(Buffer.from(policy)) };
			return verifyReport(given, bundle, trust, allowsOtherText).finally(() => bundle.close());
		},
	};
}

const reword = (text: string) => text.replace("How to check this report", "Checking this report");
const falsify = (text: string) => text.replace("too little evidence", "checks passed");

it("tells whoever verifies a table that it was narrowed", async () => {
	const { command } = await issue({
		order: { scope: { job: "first" }, format: "csv", table: "disclosures" },
	});
	expect(await command()).toMatchObject({
		code: 0,
		stdout: expect.stringMatching(/^Verified.*recomputed: +the whole file.*covers: +only --job first/s),
	});
});

it("recomputes another release's report in the same words, unless it was falsified", async () => {
	const order = { software: "althing 9.0.0" };
	const [honest, falsified] = [await issue({ order }), await issue({ order, edit: falsify })];

	expect(await honest.verify(false)).toMatchObject({ recomputed: "file" });
	await expect(falsified.verify(false)).rejects.toMatchObject({ code: "compliance.other_release" });
	expect(String(Buffer.from((await falsified.verify(true)).regenerated))).toContain(SOFTWARE);
});

it("names the later release whose entries it cannot read", async () => {
	const editEntry = (line: string) => line.replace("data.added", "data.invented");
	const { verify } = await issue({ order: { software: "althing 9.0.0" }, editEntry });
	await expect(verify(true)).rejects.toMatchObject({
		code: "compliance.other_release",
		message: expect.stringContaining("althing 9.0.0"),
	});
});

it.each(["html", "pdf", "json"] as const)("rejects %s that changed after it was logged", async (format) => {
	const { verify, rendered } = await issue({ order: { format } });
	const changed = Buffer.concat([rendered, Buffer.from("\n")]);
	for (const allowsOtherText of [false, true])
		await expect(verify(allowsOtherText, changed)).rejects.toMatchObject({
			code: "compliance.altered_report",
		});
});

describe("a report in other words", () => {
	it.each<Issue>([{ edit: reword }, { order: { software: "althing 9.0.0, certified" } }])(
		"verifies by its results only on request",
		async (how) => {
			const { verify } = await issue(how);
			await expect(verify(false)).rejects.toMatchObject({ code: "compliance.other_release" });
			const { recomputed, regenerated } = await verify(true);
			expect(recomputed).toBe("results");
			expect(await verify(false, Buffer.from(regenerated))).toMatchObject({ recomputed: "file" });
		},
	);

	it("claims no comparison of results that were not logged", async () => {
		const { verify } = await issue({ edit: reword, logged: { resultsSha256: undefined } });
		expect(await verify(true)).toMatchObject({ recomputed: "root" });
	});

	it.each([
		["its file", { sha256: "0".repeat(64) }],
		["its results", { resultsSha256: "0".repeat(64) }],
	])("fails if the log has another digest of %s", async (_, logged) => {
		const { verify } = await issue({ edit: reword, logged });
		await expect(verify(true)).rejects.toMatchObject({ code: "compliance.altered_report" });
	});

	it("is never called verified, because its node may have falsified it", async () => {
		const { command, file, rendered } = await issue({ edit: falsify });
		expect(await command()).toMatchObject({ code: 1, stdout: "" });

		const { code, stdout } = await command("--output", file("copy"));
		expect(code).toBe(1);
		expect(stdout).toMatch(/^The text of \S+ is not verified\. Read \S+copy instead.*by digest only/s);
		expect((await readFile(file("copy"))).equals(rendered)).toBe(true);

		const json = await command("--output", file("copy"), "--force", "--json");
		expect(JSON.parse(json.stdout)).toMatchObject({ holds: false, recomputed: "results" });
	});
});

it.each(["report", "log", "policy"])("never writes over the %s", async (name) => {
	const { command, file } = await issue({ edit: falsify });
	const before = await readFile(file(name), "utf8");
	await symlink(file(name), file("link"));

	for (const output of [name, "link"])
		expect(await command("--output", file(output), "--force")).toMatchObject({ code: 2, stdout: "" });
	expect(await readFile(file(name), "utf8")).toBe(before);
});
