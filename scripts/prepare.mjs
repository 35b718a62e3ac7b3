// npm runs this after an install. For an install from Git, it builds the package. In a checkout, it builds
// the testnet.
import { spawnSync } from "node:child_process";
import { join, relative } from "node:path";

const root = join(import.meta.dirname, "..");
const startedIn = process.env.INIT_CWD ?? root;
if (relative(root, startedIn).startsWith("..")) {
	const { status } = spawnSync("node", [join(root, "scripts/build.ts")], { stdio: "inherit", shell: false });
	process.exit(status ?? 1);
}
// A failure is ignored here, because the testnet retries the build and reports the error.
if (process.env.npm_command !== "pack")
	spawnSync("node", [join(root, "scripts/precompile.ts")], { stdio: "ignore", shell: false });
