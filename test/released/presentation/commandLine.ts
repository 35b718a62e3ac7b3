/** Runs the command line's own code in this process. */
import { createOutput } from "#node/cli/common/output.ts";
import { createSession, type GlobalOptions } from "#node/cli/common/session.ts";
import { buildProgram } from "#node/cli/main.ts";

/** Returns what `althing ARGS` prints on stdout. */
export async function runCommand(args: readonly string[]): Promise<string> {
	const printed: string[] = [];
	const stdout = { write: (text: string) => printed.push(text) };
	const out = createOutput(args.includes("--json"), { stdout, stderr: { write: () => true } });
	const program = buildProgram((bound, handler) => {
		bound.action(async () => {
			const session = createSession(bound.optsWithGlobals<GlobalOptions>(), out);
			await handler(session, bound.args, bound.opts());
		});
	});
	await program.parseAsync(args, { from: "user" });
	return printed.join("");
}
