import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { SOFTWARE } from "../../../node/version.ts";
import { readFonts } from "../../../node/workers/pdfFonts.ts";
import { logKeyOf, noteOf, signHead } from "../../../protocols/audit/witnessing/keys.ts";
import { writeBundleHeader } from "../../../src/audit/bundle/bundleHeader.ts";
import { encodeEntry } from "../../../src/audit/entry.ts";
import { formatPolicy } from "../../../src/audit/notes/policy.ts";
import { render } from "../../../src/compliance/reporting/render.ts";
import { ReportReader } from "../../../src/compliance/reporting/reportReader.ts";
import { keysOf, logOf as treeOf } from "../../src/audit/madeLogs.ts";
import { added, logOf, trained } from "../../src/compliance/reporting/story.ts";
import { runCli } from "../cli/cli.ts";

it("tells whoever verifies a table that it was narrowed", async () => {
	const entries = logOf([added("heart"), ...trained("first", "heart"), ...trained("second", "heart")]);
	const tree = treeOf(entries.map((entry) => Buffer.from(encodeEntry(entry)).toString()));
	const reader = new ReportReader({
		software: SOFTWARE,
		laws: ["hipaa"],
		scope: { job: "first" },
		format: "csv",
		table: "disclosures",
	});
	for (const leaf of tree.leaves) reader.add(leaf);
	const head = signHead(keysOf(0), tree.head());
	const header = await writeBundleHeader(tree, { ...head, note: noteOf(head) }, { from: 0, to: head.size });

	const directory = await mkdtemp(join(tmpdir(), "althing-report-"));
	onTestFinished(() => rm(directory, { recursive: true }));
	const file = (name: string) => join(directory, name);
	await writeFile(file("report"), await render(reader.report({ verified: true }), readFonts));
	await writeFile(file("log"), `${header}${tree.lines.join("\n")}\n`);
	await writeFile(file("policy"), formatPolicy({ key: logKeyOf(head.keys), owner: "A" }, [], 0));
	expect(
		await runCli(["compliance", "verify", file("report"), file("log"), "--policy", file("policy")]),
	).toMatchObject({ code: 0, stdout: expect.stringMatching(/covers: +only --job first/) });
});
