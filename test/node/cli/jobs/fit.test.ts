import { Command } from "commander";
import { expect, it, onTestFinished } from "vitest";
import { registerFit } from "#node/cli/commands/fit.ts";
import { recordSelection } from "#node/cli/common/commandLine.ts";
import { createOutput } from "#node/cli/common/output.ts";
import type { Outcome, Session } from "#node/cli/common/session.ts";
import { jobCheckText } from "#node/cli/jobs/jobCheckText.ts";
import { stubSession } from "../stubSession.ts";

const job = { id: "3f2a", state: "completed", spec: { analyses: [{ kind: "glm", family: "binomial" }] } };

/** Runs `althing fit` against a node whose check has these notices. */
async function ran(notices: readonly string[], ...flags: string[]) {
	const called: string[] = [];
	const answers: Record<string, object> = {
		"data.show": { records: {} },
		"job.check": { problems: [], notices },
	};
	const call = async (method: string) => {
		called.push(method);
		return answers[method] ?? job;
	};
	const ignored = { write: () => true };
	const out = createOutput(false, { stdout: ignored, stderr: ignored });
	const session = { out, client: async () => ({ call }) } as unknown as Session;
	const program = new Command();
	let outcome: Outcome | Error | undefined;
	registerFit(program, (command, handler) =>
		command.action(async () => {
			outcome = await handler(session, command.args, command.opts() as never).catch((error: Error) => error);
		}),
	);
	await program.parseAsync(["fit", "died ~ age", "--data", "icu", "--no-wait", ...flags], { from: "user" });
	return { outcome, isSubmitted: called.includes("job.submit") };
}

it("spends no budget on a fit that the check warns about, unless forced", { tags: "core" }, async () => {
	const notices = ["Too few records."];
	expect(await ran(notices, "--epsilon", "1")).toMatchObject({
		outcome: { code: "job.not_submitted", facts: { notices } },
		isSubmitted: false,
	});
	expect(await ran(notices, "--epsilon", "1", "--force")).toEqual({ outcome: 0, isSubmitted: true });
	expect(await ran([], "--epsilon", "1")).toEqual({ outcome: 0, isSubmitted: true });
});

it.each(["Nobody will approve it.", undefined])(
	"warns before it submits an exact fit unapproved, and then says what to do: %#",
	async (unapprovedNote) => {
		let beforeSubmission = "";
		const { session, printed } = stubSession({
			"data.show": () => ({ records: {} }),
			"job.check": () => ({ problems: [], unapprovedNote }),
			"job.submit": () => {
				beforeSubmission = printed.join("");
				return job;
			},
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
		const text = printed.join("");
		expect(text).not.toContain("Nobody will approve it.");
		const isUnapproved = unapprovedNote !== undefined;
		expect(/^warning: .*will be submitted without.*compliance/.test(beforeSubmission)).toBe(isUnapproved);
		expect(text.includes("althing job abort 3f2a`")).toBe(isUnapproved);
	},
);

it("shows in a check that nobody will approve the job", () => {
	const cost = { participants: 3, rounds: 1, messageBytes: 1 };
	const check = { problems: [], cost, unapprovedNote: "Nobody will approve it." };
	expect(jobCheckText(check, stubSession({}).session.out)).toContain(check.unapprovedNote);
});

it("keeps the warning about a missing approval with --json", async () => {
	recordSelection({ dataDirectory: "/srv/node" });
	onTestFinished(() => recordSelection(undefined));
	const { session } = stubSession({
		"data.show": () => ({ records: {} }),
		"job.check": () => ({
			problems: [],
			notices: ["Few records."],
			notes: ["A note."],
			unapprovedNote: "No.",
		}),
		"job.submit": () => job,
		"job.show": () => job,
		"job.status": () => job,
	});
	const [stdout, stderr]: [string[], string[]] = [[], []];
	const out = createOutput(true, {
		stdout: { write: (text) => stdout.push(text) },
		stderr: { write: (text) => stderr.push(text) },
	});
	const program = new Command();
	registerFit(program, (command, handler) =>
		command.action(async () => {
			await handler({ ...session, out }, command.args, command.opts() as never);
		}),
	);
	await program.parseAsync(["fit", "died ~ age", "--data", "icu", "--no-wait"], { from: "user" });

	const unapproved = expect.stringContaining("without a second person's approval");
	expect(JSON.parse(stdout.join(""))).toMatchObject({
		notices: ["Few records.", unapproved],
		notes: ["A note."],
	});
	expect(stdout.join("")).not.toContain("/srv/node");
	expect(stderr).toEqual([unapproved, expect.stringContaining("--data-dir /srv/node job abort 3f2a`")]);
});

it("names the place of a problem once", () => {
	const describe = (problem: object) =>
		jobCheckText({ problems: [{ code: "job.invalid", ...problem }] } as never, stubSession({}).session.out);
	const analysis = { index: 0, message: "No such column." };
	expect(describe({ key: "analyses.0", message: "analyses[0] (glm): No such column.", analysis })).toMatch(
		/^Problem:\s+analyses\[0\] \(glm\): No such column\. \(job\.invalid\)$/,
	);
	expect(describe({ key: "analyses.0.ridge", message: "Too small." })).toContain(
		"analyses.0.ridge: Too small.",
	);
});
