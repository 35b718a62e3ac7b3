/** A command that is suggested after a success selects the same node, also if the output is not a terminal. */
import { Command } from "commander";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { registerFit } from "#node/cli/commands/fit.ts";
import { formatCommand, recordSelection } from "#node/cli/common/commandLine.ts";
import { invitationsText } from "#node/cli/federation/founding.ts";
import { jobResultText } from "#node/cli/jobs/resultText.ts";
import { reportText } from "#node/cli/train/result/reportText.ts";
import { stubSession } from "./stubSession.ts";

const START = "althing --data-dir '/srv/my node'";
const JOB = "ab".repeat(6);

beforeEach(() => {
	for (const name of ["npm_command", "SUDO_COMMAND", "SUDO_UID", "ALTHING_DATA_DIR"])
		vi.stubEnv(name, undefined);
	recordSelection({ dataDirectory: "/srv/my node" });
});
afterEach(() => {
	vi.unstubAllEnvs();
});

/** Returns the suggested commands. Those that select the node are returned without that part. */
function listCommands(text: string): string[] {
	return (text.match(/althing [^`\n]+/g) ?? []).map((command) => command.replace(`${START} `, ""));
}

it.each([
	[{}, [`job report ${JOB}`]],
	[{ budget: {} }, [`model evaluate ${JOB} --against own`]],
	[{ budget: {}, label: { kind: "survival" } }, [`model evaluate ${JOB}`]],
	[
		{ budget: { spent: 2, limit: 10 }, totalEpsilon: 2 },
		[`privacy audit ${JOB}`, `model evaluate ${JOB} --against own`],
	],
])("selects the node after a training with %j", (facts, commands) => {
	const cost = { status: "known", epsilon: 2, delta: 1e-6, parts: [], notProtected: [] };
	const trained = { job: JOB, planHash: JOB, files: [], warnings: [], epsilon: { training: 2 }, cost };
	expect(listCommands(reportText({ ...trained, ...facts } as never))).toEqual([
		`model predict ${JOB} FILE`,
		"start",
		...commands,
	]);
});

it("selects the node after a study with a model", () => {
	const job = { id: JOB, presentation: { result: { models: [2] } } };
	expect(listCommands(jobResultText(job as never, { colors: { bold: String } }))).toEqual([
		`model predict ${JOB} FILE --analysis 2`,
		`model export ${JOB} --analysis 2`,
	]);
});

it("selects the node after a fit is submitted", async () => {
	const job = { id: JOB, state: "proposed", spec: { analyses: [{ kind: "cox" }] } };
	const { session, printed } = stubSession({
		"data.show": () => ({ records: {} }),
		"job.check": () => ({ problems: [] }),
		"job.submit": () => job,
		"job.show": () => job,
		"job.status": () => job,
	});
	const program = new Command();
	registerFit(program, (command, handler) =>
		command.action(async () => {
			await handler(session, command.args, command.opts() as never);
		}),
	);
	await program.parseAsync(["fit", "died ~ age", "--data", "icu", "--no-wait"], { from: "user" });
	expect(listCommands(printed.join(""))).toEqual([`job show ${JOB}`]);
});

it("selects the node after an invitation", () => {
	const invitation = { organization: "St Anne", file: "ticket", expiresAt: "2027-01-01T00:00:00Z" };
	expect(listCommands(invitationsText([invitation] as never))).toEqual([
		"federation approve 'St Anne' --wait 600",
	]);
});

it("does not suggest starting a node through its URL", () => {
	recordSelection({ dataDirectory: "/srv/my node", url: "https://node.example/" });
	expect(formatCommand(["start"])).toBe("althing start");
	expect(formatCommand(["job", "ls"])).toContain("--url https://node.example job ls");
});
