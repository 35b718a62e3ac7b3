// npm runs this in its own clone when somebody installs from git, and in a checkout, where it builds the testnet.
import { spawnSync } from "node:child_process";
import { join, relative } from "node:path";

const root = join(import.meta.dirname, "..");
const startedIn = process.env.INIT_CWD ?? root;
if (relative(root, startedIn).startsWith("..")) {
	const { status } = spawnSync("node", [join(root, "scripts/build.ts")], { stdio: "inherit", shell: false });
	process.exit(status ?? 1);
}
// Should it fail, the testnet says why when it tries again.
spawnSync("node", [join(root, "bin/testnet.mjs"), "--help"], { stdio: "ignore", shell: false });
