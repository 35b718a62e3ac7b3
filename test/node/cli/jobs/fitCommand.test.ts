import { execFileSync } from "node:child_process";
import { Command } from "commander";
import { expect, it } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { registerFit } from "#node/cli/commands/fit.ts";
import { createOutput } from "#node/cli/common/output.ts";
import { type FitOptions, fitSpecOf } from "#node/cli/jobs/fitArguments.ts";
import { describeNextFit } from "#node/cli/jobs/fitCommand.ts";

const GIVEN: FitOptions = { data: "d", name: "fit", epsilon: 2, ridge: 1, purpose: "-it's $(true)\n\u202e!" };

function describeJob(keys: object): string {
	const job = { ...fitSpecOf("y ~ x", GIVEN, false), ...keys };
	return describeNextFit({ purpose: "To continue", text: "Its own.", job }, GIVEN, false);
}

/** Runs the line in a shell, and returns the job that the command would submit. */
function runLine(text: string) {
	const line = text.slice(text.indexOf(" fit "));
	const args = execFileSync("sh", ["-c", `printf '%s\\0' ${line}`], { encoding: "utf8" }).split("\0");
	const program = new Command().exitOverride();
	registerFit(program, (command) => command.action(() => {}));
	const [fit] = program.parse(args.slice(0, -1), { from: "user" }).commands;
	return fitSpecOf(fit!.args[0]!, fit!.opts(), false);
}

it.each([
	{ analyses: [{ kind: "glm", formula: 'y ~ `a b` + I(x == "it\'s")' }] },
	{
		analyses: [
			{ kind: "glm", family: "poisson", formula: "y ~ x", smallLevels: "merge", reference: { x: ">=2" } },
		],
	},
	{ analyses: [{ kind: "cox", formula: "Surv(t, y) ~ x", splitAt: [30, 365], splitTerms: ["x"] }] },
	{
		analyses: [{ kind: "ordinal", formula: "y ~ x", order: ["-1", "b + c", "d"] }],
		privacy: { mechanism: "none" },
	},
	{ analyses: [{ kind: "aft", distribution: "weibull", formula: "Surv(t, y) ~ x" }] },
	{ data: { set: "d", where: "x <> 'a'" } },
])("the next step of a fit is a command that submits %j", (keys) => {
	expect(runLine(describeJob(keys))).toEqual({ ...fitSpecOf("y ~ x", GIVEN, false), ...keys });
});

it("a key without an option is never left out", () => {
	expect(describeJob({ analyses: [{ kind: "glm", formula: "y ~ x", impute: true }] })).toBe("Its own.");
});

it("the next step of a check is a check, which spends nothing", () => {
	const step = { purpose: "To continue", text: "Its own.", job: fitSpecOf("y ~ x", GIVEN, false) };
	expect(describeNextFit(step, { ...GIVEN, check: true } as FitOptions, false)).toContain(" --check");
});

it("an error's code comes before the line that is for pasting", () => {
	const written: string[] = [];
	const stream = { write: (text: string) => written.push(text) };
	const error = new AlthingError("job.invalid", "No.\nRun: althing fit", { nextStep: {} });
	createOutput(false, { stdout: stream, stderr: stream }).error(error);
	expect(written).toEqual(["error: No. (job.invalid)\nRun: althing fit\n"]);
});
