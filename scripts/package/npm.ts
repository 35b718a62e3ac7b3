/** Runs npm as the user would. */
import { run } from "../containers/programs.ts";

/** The Node.js that started npm. `npm run` puts the package's own on the path, which users do not have. */
export const USERS_NODE = process.env.npm_node_execpath ?? process.execPath;
/** An install from Git fetches the development dependencies and builds the package. */
const NPM_TIMEOUT_MS = 1_200_000;

/** @returns its standard output */
export function runNpm(args: readonly string[], cwd: string): Promise<string> {
	const script = process.env.npm_execpath;
	return script?.endsWith("npm-cli.js")
		? run(USERS_NODE, [script, ...args], cwd, NPM_TIMEOUT_MS)
		: run("npm", args, cwd, NPM_TIMEOUT_MS);
}
