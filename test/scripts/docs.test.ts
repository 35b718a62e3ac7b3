import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";
import type { Command } from "commander";
import { describe, expect, it } from "vitest";
import { parse, stringify } from "yaml";
import { everyCommand } from "../../node/cli/common/commandTree.ts";
import { exitCodes } from "../../node/cli/common/exitCodes.ts";
import { buildProgram } from "../../node/cli/main.ts";
import { EXIT } from "../../node/lifecycle/exitCodes.ts";
import manifest from "../../package.json" with { type: "json" };
import { codeBlocks, deadLinks, relativeLinks, resolveLink } from "../../scripts/markdown.ts";
import { PYTHON_METHODS, pythonMethods } from "../../scripts/pythonMethods.ts";
import { REFERENCE_PAGES, regenerated } from "../../scripts/reference/pages.ts";
import { R_MANUAL, R_METHODS, rManual, rMethods } from "../../scripts/rMethods.ts";
import { parseAnyJob } from "../../src/catalog/specification.ts";
import { datasetSchemaShape } from "../../src/data/schema.ts";
import { namedTrainerSchema } from "../../src/techniques/training/job/modelChoice.ts";

const root = join(import.meta.dirname, "../..");
const SKIPPED = new Set(["node_modules", "dist", "coverage", "reports", ".git", ".testnet", "tutorial"]);

function markdownFiles(folder: string): string[] {
	return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
		const path = join(folder, entry.name);
		if (entry.isDirectory()) return SKIPPED.has(entry.name) ? [] : markdownFiles(path);
		return entry.name.endsWith(".md") ? [path] : [];
	});
}

const files = markdownFiles(root).map((path) => ({ name: relative(root, path), path }));
const read = (path: string) => readFileSync(path, "utf8");
const manual = files.filter(({ name }) => name.startsWith("docs/"));

const blocks = (text: string, language: string) =>
	codeBlocks(text).flatMap((block) => (block.language === language ? [block.text] : []));

describe("links in the documentation", () => {
	it.each(files)("$name: every file and anchor exists", ({ path }) => {
		expect(deadLinks(path)).toEqual([]);
	});

	// The README is left out: it is read on the code host, and points contributors to the source.
	const isShipped = (name: string) => manifest.files.includes(name.split("/")[0]!);

	it.each(files.filter(({ name }) => isShipped(name)))("$name: none leaves the package", ({ path }) => {
		const linked = relativeLinks(read(path)).map((link) => relative(root, resolveLink(path, link).path));
		expect(linked.filter((name) => !isShipped(name))).toEqual([]);
	});

	it.each([
		[
			"docs/index.md",
			/^docs\/(?!decisions|reference\/(?:jobs|rpc|python|javascript)\/)[^/]+\/|^docs\/(?!index)[^/]+$/,
		],
		["docs/reference/job-keys.md", /^docs\/reference\/jobs\//],
		["docs/reference/rpc.md", /^docs\/reference\/rpc\//],
		["docs/reference/python.md", /^docs\/reference\/python\//],
		["docs/reference/javascript.md", /^docs\/reference\/javascript\//],
		["docs/decisions/index.md", /^docs\/decisions\/\d/],
	])("%s lists every page", (index, pages) => {
		const from = join(root, index);
		const listed = relativeLinks(read(from)).map((link) => resolveLink(from, link).path);
		const unlisted = manual.filter(({ name, path }) => pages.test(name) && !listed.includes(path));
		expect(unlisted.map(({ name }) => name)).toEqual([]);
	});
});

describe("decisions", () => {
	it("have unique numbers, in the file name as in the title", () => {
		const folder = join(root, "docs/decisions");
		const records = readdirSync(folder).filter((file) => file !== "index.md");
		for (const file of records) {
			expect(file).toMatch(/^\d{3}-[a-z0-9-]+\.md$/);
			expect(read(join(folder, file))).toMatch(new RegExp(`^# ${file.slice(0, 3)}: `));
		}
		expect(new Set(records.map((file) => file.slice(0, 3))).size).toBe(records.length);
	});
});

describe("paths in ARCHITECTURE.md", () => {
	it("exist", () => {
		const text = read(join(root, "ARCHITECTURE.md")).replace(/^```.*?^```/gms, "");
		const paths = [...text.matchAll(/\b(?:crypto|src|protocols|node|testnet|scripts|bin)\/[\w./-]*\w/g)].map(
			([path]) => path,
		);
		expect(paths.length).toBeGreaterThan(30);
		expect(paths.filter((path) => !existsSync(join(root, path)))).toEqual([]);
	});
});

describe("commands in the documentation", () => {
	/** The words of a shell line up to a pipe, redirection, comment or the next command. */
	function words(line: string): string[] {
		const [plain] = /^(?:"[^"]*"|(?!\s#| 2>)[^|;>])*/.exec(line)!;
		return [...plain.matchAll(/"[^"]*"|\S+/g)].map(([word]) => word.replaceAll('"', ""));
	}

	const lines = files.flatMap(({ name, path }) =>
		["sh", "console", ""]
			.flatMap((language) => blocks(read(path), language))
			.flatMap((block) =>
				block
					.replaceAll("\\\n", " ")
					.split("\n")
					.flatMap((line) => line.split("&&"))
					.map((line) => ({ name, line: line.trim() })),
			),
	);
	// With or without npx or sudo, after a prompt or an environment variable; in a container's command it is no call.
	const calls = lines.flatMap(({ name, line }) => {
		const call = /^(?:\$ |until |\w+=\$\(|\w+=\S+ )?(?:npx |sudo )?althing (.*)$/.exec(line)?.[1];
		return call === undefined
			? []
			: [{ name, args: words(/^\w+=\$\(/.test(line) ? call.replace(/\)$/, "") : call) }];
	});

	// The service units' own calls.
	for (const name of ["configs/althing.service", "configs/althing-relay.service"]) {
		const unit = read(join(root, name)).replaceAll("\\\n", " ");
		for (const [, args = ""] of unit.matchAll(/\/althing\.mjs (.*)$/gm))
			calls.push({ name, args: words(args) });
	}

	it("are there to be checked", () => expect(calls.length).toBeGreaterThan(50));

	it.each(calls)("$name: althing $args", async ({ args }) => {
		const ran: string[] = [];
		const program = buildProgram((command) => {
			command.action(() => void ran.push(command.name()));
		});
		for (const command of everyCommand(program)) {
			command.exitOverride().configureOutput({ writeErr: () => undefined, writeOut: () => undefined });
		}
		await program.parseAsync(args, { from: "user" });
		expect(ran).toHaveLength(1);
	});

	/** Returns the words of a mention such as "job show --json" that are not a command or one of its flags. */
	function unknownWords(program: Command, mention: string): string[] {
		const [own = ""] = mention.split(" -- ");
		const path = [program];
		for (const word of words(own)) {
			const { commands } = path.at(-1)!;
			if (commands.length === 0 || !/^[a-z][a-z-]*$/.test(word)) break;
			const child = commands.find((one) => [one.name(), ...one.aliases()].includes(word));
			if (child === undefined) return [word];
			path.push(child);
		}
		const flags = [
			"--help",
			...path.flatMap(({ options }) => options.flatMap(({ long, short }) => [long, short])),
		];
		// The testnet parses its own flags.
		if (path[1]?.name() === "testnet") return [];
		return (own.match(/(?<= )--[a-z-]+/g) ?? []).filter((flag) => !flags.includes(flag));
	}

	it("that the manual mentions in its text exist, and so do their flags", () => {
		const program = buildProgram(() => undefined);
		const unknown = manual.flatMap(({ name, path }) =>
			[...read(path).matchAll(/`(?:npx )?althing ([^`\n]+)`/g)].flatMap(([, mention = ""]) =>
				unknownWords(program, mention).map((word) => `${name}: ${word} in althing ${mention}`),
			),
		);
		expect(unknown).toEqual([]);
		expect(unknownWords(program, "job shw")).toEqual(["shw"]);
		expect(unknownWords(program, "job watch JOB --json --timout 3")).toEqual(["--timout"]);
	});

	it("npm scripts exist", () => {
		const text = files.map(({ path }) => read(path)).join("\n");
		const named = new Set([...text.matchAll(/\bnpm run (?:-s )?([a-z:]+)/g)].map((match) => match[1] ?? ""));
		expect([...named].filter((script) => !(script in manifest.scripts))).toEqual([]);
	});

	it("continuous integration runs the README's test command", () => {
		expect(read(join(root, "README.md"))).toMatch(/^npm it /m);
		expect(read(join(root, ".ci/run"))).toMatch(/^time step "install and test" npm it$/m);
	});
});

describe("examples", () => {
	const examples = manual.flatMap(({ name, path }) => {
		const page = read(path);
		const written = [...page.matchAll(/\.yaml <<'END'\n(.*?)^END$/gms)].map(([, text = ""]) => text);
		return [...blocks(page, "yaml"), ...written].map((text) => ({ name, text }));
	});
	// An example without both keys is a fragment.
	const jobs = examples.filter(({ text }) => /^name:/m.test(text) && /^technique:/m.test(text));

	it("include complete jobs", () => expect(jobs.length).toBeGreaterThan(8));

	it.each(examples)("$name: is YAML", ({ text }) => {
		expect(parse(text)).toBeTypeOf("object");
	});

	it.each(jobs)("$name: the job is valid", ({ name, text }) => {
		const job = parse(text);
		// Only a node with the trainer attached can complete such a model, so the other keys are checked with a stand-in.
		const namesTrainer = namedTrainerSchema.safeParse(job.model).success;
		const complete = namesTrainer ? stringify({ ...job, model: { kind: "softmax_regression" } }) : text;
		expect(() => parseAnyJob(complete, name)).not.toThrow();
		expect(() => parseAnyJob(`${complete}round: 3\n`, name)).toThrow(/round/);
	});

	it.each(readdirSync(join(root, "configs/jobs")))(
		"configs/jobs/%s is valid and named after its file",
		(file) => {
			const job = parseAnyJob(read(join(root, "configs/jobs", file)), file);
			expect(`${job.name}.yaml`).toBe(file);
		},
	);

	it("the dataset schema is valid", () => {
		const [description = ""] = blocks(read(join(root, "docs/how-to/prepare-data.md")), "yaml").filter(
			(block) => /^features:/m.test(block),
		);
		expect(datasetSchemaShape.safeParse(parse(description)).error).toBeUndefined();
	});
});

describe("reference tables", () => {
	// interfaceReferences.test.ts checks the pages that need the compiler.
	it.each(Object.entries(REFERENCE_PAGES).filter(([file]) => !/\/javascript|\/rpc\//.test(file)))(
		"%s is up to date (npm run docs)",
		{ tags: "slow" },
		(file, parts) => {
			const text = read(join(root, file));
			expect(text).toBe(regenerated(text, parts));
			for (const generate of Object.values(parts)) expect(generate().length).toBeGreaterThan(200);
		},
	);

	it("of methods for Python are up to date (npm run docs)", () => {
		expect(read(join(root, PYTHON_METHODS))).toBe(pythonMethods());
	});

	it("of methods for R are up to date (npm run docs)", () => {
		expect(read(join(root, R_METHODS))).toBe(rMethods());
		expect(read(join(root, R_MANUAL))).toBe(rManual());
	});

	it("a file without its markers is an error, not left stale", () => {
		expect(() => regenerated("no markers", { keys: () => "x" })).toThrow(/markers/);
	});

	it("name every exit code", () => {
		const [, commandLine = "", daemon = ""] = read(join(root, "docs/reference/cli.md")).split(
			"## Exit codes",
		);
		const codes = (text: string) => [...text.matchAll(/^\| (\d+) \|/gm)].map((match) => Number(match[1]));
		expect(codes(commandLine)).toEqual(Object.values(exitCodes));
		expect(codes(daemon)).toEqual(Object.values(EXIT));
	});
});
