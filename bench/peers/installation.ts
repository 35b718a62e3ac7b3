/** The peers' pinned versions, and their installation into a cache folder: the only step that uses the network. */
import { execFile } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";

/** Each gets a virtual environment, because their requirements conflict. */
const PYTHON_PINS = {
	flower: { flwr: "1.47.0", numpy: "2.6.0" },
	flare: { nvflare: "2.9.0", numpy: "2.6.0" },
	// FLARE's quantization filters import the last two, although float16 uses neither.
	quantizing: { nvflare: "2.9.0", numpy: "2.6.0", torch: "2.16.0", bitsandbytes: "0.51.0" },
	torch: { torch: "2.16.0", opacus: "1.6.0", numpy: "2.6.0" },
	numeric: { "dp-accounting": "0.7.0", mpyc: "0.11", gmpy2: "2.3.2", scipy: "1.18.1", numpy: "2.6.0" },
} as const;
const PYTHON = `python${readFileSync(join(import.meta.dirname, "../../.python-version"), "utf8").trim()}`;
const PSI = { name: "@openmined/psi.js", version: "2.0.6" };

export type PythonEnvironment = keyof typeof PYTHON_PINS;
export type Environment = PythonEnvironment | "psi";

const run = promisify(execFile);

/**
 * Installs an environment unless the cache has it at the pinned versions.
 * @returns versions by package
 * @throws Error with the output of pip or npm
 */
export function install(cache: string, environment: Environment): Promise<Record<string, string>> {
	return environment === "psi" ? installPsi(cache) : installPython(cache, environment);
}

export function pythonOf(cache: string, environment: PythonEnvironment): string {
	return join(cache, environment, "bin/python");
}

export function psiFolder(cache: string): string {
	return join(cache, "psi/node_modules", PSI.name);
}

async function installPython(cache: string, environment: PythonEnvironment): Promise<Record<string, string>> {
	const cwd = join(cache, environment);
	const python = pythonOf(cache, environment);
	const pins = Object.entries(PYTHON_PINS[environment]);
	const installed = await listVersions(python, Object.keys(PYTHON_PINS[environment]));
	const isCurrent = pins.every(([, version], index) => installed[index] === version);
	if (!isCurrent || !existsSync(join(cwd, "bin", PYTHON))) {
		await run(PYTHON, ["-m", "venv", "--clear", cwd]);
		const flags = ["--quiet", "--disable-pip-version-check"];
		await run(python, ["-m", "pip", "install", ...flags, ...pins.map((pin) => pin.join("=="))]);
	}
	const { stdout } = await run(python, ["--version"]);
	return { python: stdout.replace("Python", "").trim(), ...PYTHON_PINS[environment] };
}

/** Asks the interpreter, so that an environment may inherit a large package. Empty if one is missing. */
async function listVersions(python: string, names: readonly string[]): Promise<string[]> {
	const script = "import importlib.metadata as m, sys; print(*map(m.version, sys.argv[1:]))";
	return await run(python, ["-c", script, ...names]).then(
		({ stdout }) => stdout.trim().split(" "),
		() => [],
	);
}

async function installPsi(cache: string): Promise<Record<string, string>> {
	const manifest = join(psiFolder(cache), "package.json");
	if (!existsSync(manifest) || JSON.parse(readFileSync(manifest, "utf8")).version !== PSI.version) {
		const flags = ["--ignore-scripts", "--no-audit", "--no-fund", "--no-update-notifier"];
		await run("npm", ["install", "--prefix", join(cache, "psi"), ...flags, `${PSI.name}@${PSI.version}`]);
	}
	return { [PSI.name]: PSI.version };
}
