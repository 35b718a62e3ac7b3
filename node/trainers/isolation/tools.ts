/** Runs the programs that isolate code, or that tell how to. */
import { execFile } from "node:child_process";
import type { BundlesConfig } from "../../config/bundles.ts";

const TIMEOUT_MS = 50_000;
/** A traceback's last lines say what failed. */
const KEPT_CHARACTERS = 2000;

interface Outcome {
	readonly hasFailed: boolean;
	/** The standard output. After a failure, the end of the standard error, or else how the program ended. */
	readonly output: string;
}

/** The whole environment of the isolating tool. The process can read that of bubblewrap. */
export function toolEnvironment({ container }: BundlesConfig): NodeJS.ProcessEnv {
	const { PATH, HOME, XDG_RUNTIME_DIR } = process.env;
	return container === undefined ? { PATH } : { PATH, HOME, XDG_RUNTIME_DIR };
}

export function runTool(
	config: BundlesConfig,
	[program = "", ...given]: readonly string[],
): Promise<Outcome> {
	const settings = {
		env: toolEnvironment(config),
		cwd: "/",
		timeout: TIMEOUT_MS,
		killSignal: "SIGKILL",
	} as const;
	return new Promise((resolve) => {
		execFile(program, given, settings, (error, stdout, stderr) => {
			if (error === null) return resolve({ hasFailed: false, output: stdout });
			const ending = error.killed ? `no answer in ${TIMEOUT_MS / 1000} s` : (error.signal ?? error.code);
			const output = stderr.trim().slice(-KEPT_CHARACTERS) || `${program}: ended with ${ending}`;
			resolve({ hasFailed: true, output });
		});
	});
}
