import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Command } from "commander";
import { expect, it, onTestFinished } from "vitest";
import { registerReport } from "#node/cli/compliance/report.ts";
import { stubSession } from "./stubSession.ts";

it.each([
	["report.md", [], true],
	["report.md", ["--format", "html"], false],
	["report.PDF", [], false],
	["report.htm", [], false],
	["report", [], false],
])("warns only if %s %j gets HTML against its extension", async (name, flags, isWarned) => {
	const directory = await mkdtemp(join(tmpdir(), "althing-report-"));
	onTestFinished(() => rm(directory, { recursive: true }));
	const { session, printed } = stubSession({
		"compliance.report": () => ({ base64: "", name: "report.html", logSize: 1 }),
	});
	const program = new Command();
	registerReport(program, (bound, handler) =>
		bound.action(async () => void (await handler(session, bound.args, bound.opts()))),
	);
	await program.parseAsync(["report", "--output", join(directory, name), ...flags], { from: "user" });
	expect(printed.join("")).toContain("Wrote ");
	expect(/warning: .* contains HTML.*\.pdf/.test(printed.join(""))).toBe(isWarned);
});
