/** Mutation testing of limits: changes one limit at a time, in memory, and counts the changes that a test notices. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createVitest, type Vitest } from "vitest/node";
import { AlthingError } from "../../crypto/error.ts";
import { hashFields } from "../../crypto/primitives/hash.ts";
import type { Bench } from "../bench.ts";
import { AREAS, type Area } from "./areas.ts";
import { type Mutant, mutantsOf, mutated } from "./mutants.ts";

const ROOT = join(import.meta.dirname, "../..");

type Options = { area: string; tests: string; sample: readonly number[] };

export const mutations: Bench<Options> = {
	name: "mutations",
	summary: "mutation testing of the limits in the ledger, policy, thresholds and bounds",
	options: {
		area: { description: "the limits to change", default: "all", choices: ["all", ...Object.keys(AREAS)] },
		tests: {
			description: "the tests to run: all, only test/limits, or only the nearest others",
			default: "all",
			choices: ["all", "edge", "other"],
		},
		sample: { description: "mutants per area, always the same ones; 0 for all", default: [0] },
	},
	libraries: ["vitest"],
	notes: [
		"A mutant moves a comparison's boundary, scales a limit by 5 %, or changes a threshold by one.",
		"A survivor needs a test, unless it behaves as the original does.",
	],
	async run(options) {
		const rows = [];
		const survivors: Mutant[] = [];
		const runner = new MutantRunner();
		try {
			for (const [name, area] of Object.entries(AREAS)) {
				if (options.area !== "all" && options.area !== name) continue;
				const tests = [
					...(options.tests === "other" ? [] : area.edgeTests),
					...(options.tests === "edge" ? [] : area.otherTests),
				];
				if (!(await runner.passes(tests)))
					throw new AlthingError("bench.tests_fail", `The tests of ${name} fail unchanged. Fix them first.`);
				const mutants = sampleOf(area, options.sample[0] ?? 0);
				const before = survivors.length;
				for (const mutant of mutants) if (await runner.passes(tests, mutant)) survivors.push(mutant);
				const survived = survivors.length - before;
				rows.push({ area: name, mutants: mutants.length, noticed: mutants.length - survived, survived });
			}
		} finally {
			await runner.close();
		}
		const listed = survivors.map(({ file, line, replacement }) => ({
			where: `${file}:${line}`,
			mutant: replacement.replace(/\s+/g, " "),
		}));
		return [{ title: "Mutants", rows }, ...(listed.length > 0 ? [{ title: "Survivors", rows: listed }] : [])];
	},
};

function sampleOf({ files }: Area, size: number): Mutant[] {
	const all = Object.entries(files).flatMap(([file, pattern]) =>
		mutantsOf(file, readFileSync(join(ROOT, file), "utf8")).filter(
			({ original }) => pattern?.test(original) ?? true,
		),
	);
	if (size === 0) return all;
	const lot = ({ file, replacement }: Mutant) => hashFields("althing/mutant/1", file, replacement);
	return all.toSorted((a, b) => Buffer.compare(lot(a), lot(b))).slice(0, size);
}

/** Keeps one vitest alive, so that only the mutated file is compiled again. */
class MutantRunner {
	#mutant: Mutant | undefined;
	readonly #vitest: Promise<Vitest> = createVitest(
		"test",
		{
			config: false,
			root: ROOT,
			watch: false,
			// The cache is keyed by the file on disk, and would hide the mutant.
			fsModuleCache: false,
			pool: "threads",
			// Tags only place a test in the suite.
			strictTags: false,
			reporters: [{}],
			setupFiles: ["test/seededProperties.ts"],
			testTimeout: 120_000,
		},
		{
			plugins: [
				{
					name: "mutant",
					enforce: "pre",
					transform: (source, id) =>
						this.#mutant !== undefined && id === join(ROOT, this.#mutant.file)
							? mutated(source, this.#mutant)
							: undefined,
				},
			],
		},
	);

	/** Runs the test files in order, up to the first that fails. */
	async passes(tests: readonly string[], mutant?: Mutant): Promise<boolean> {
		const vitest = await this.#vitest;
		for (const one of [this.#mutant, mutant])
			if (one !== undefined) vitest.invalidateFile(join(ROOT, one.file));
		this.#mutant = mutant;
		for (const test of tests) {
			const path = join(ROOT, test);
			const { testModules } = await vitest.runTestSpecifications([
				vitest.getRootProject().createSpecification(path),
			]);
			if (testModules.find(({ moduleId }) => moduleId === path)?.state() !== "passed") return false;
		}
		return true;
	}

	async close(): Promise<void> {
		await (await this.#vitest).close();
		// Vitest sets this process's exit code when a mutant makes a test fail.
		process.exitCode = 0;
	}
}
