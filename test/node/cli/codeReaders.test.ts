/** The command line, Python and R choose the same files of a folder of code. Git is the reference for what it ignores. */
import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { readCodeFolder } from "#node/cli/jobs/codeFolder.ts";
import { findPython } from "../../python.ts";

type Files = Readonly<Record<string, string | Uint8Array>>;
interface Request {
	readonly folder: string;
	readonly include?: readonly string[];
}
interface Answer {
	readonly sent?: readonly string[];
	readonly leftOut?: readonly string[];
	readonly error?: string;
}

const ROOT = join(import.meta.dirname, "../../..");
const IN_PYTHON = `
import contextlib, io, json, sys
from althing_node import read_code
def read(folder, include=()):
    try:
        with contextlib.redirect_stderr(io.StringIO()) as said:
            sent = [file["path"] for file in read_code(folder, include)]
    except ValueError as error:
        return {"error": str(error)}
    left_out = said.getvalue().partition("Left out: ")[2].strip()
    return {"sent": sent, "leftOut": left_out.split(", ") if left_out else []}
print(json.dumps([read(**one) for one in json.load(sys.stdin)]))
`;
const IN_R = `
for (name in c("jobs", "git_ignore", "record_likeness")) source(sprintf("sdk/r/R/%s.R", name))
input <- file("stdin")
read <- function(one) tryCatch({
  said <- utils::capture.output(code <- do.call(read_code, lapply(one, unlist)), type = "message")
  left_out <- unlist(strsplit(sub("Left out: ", "", said[-1]), ", "))
  list(sent = lapply(code, function(file) file$path), leftOut = as.list(left_out))
}, error = function(error) list(error = conditionMessage(error)))
cat(jsonlite::toJSON(lapply(jsonlite::parse_json(readLines(input, warn = FALSE)), read), auto_unbox = TRUE))
`;

const works = (program: string, ...given: string[]) => spawnSync(program, given).status === 0;
const PYTHON = findPython();
const PYTHON_PATH = ["sdk/python/src", process.env.ALTHING_PYTHON_PACKAGES].filter(Boolean).join(delimiter);
const HAS_GIT = works("git", "--version");

const inProgram =
	(program: string, ...given: string[]) =>
	async (requests: readonly Request[]): Promise<Answer[]> => {
		const env = { ...process.env, PYTHONPATH: PYTHON_PATH };
		const input = JSON.stringify(requests);
		return JSON.parse(execFileSync(program, given, { cwd: ROOT, env, input, encoding: "utf8" }));
	};
const inCommand = (requests: readonly Request[]): Promise<Answer[]> =>
	Promise.all(
		requests.map(({ folder, include }) =>
			readCodeFolder(folder, include).then(
				({ files, leftOut }) => ({ sent: files.map(({ path }) => path), leftOut }),
				({ message }) => ({ error: message }),
			),
		),
	);

const describeSdkRefusal = (path: string) => `looks like records in ${path}.`;

const READERS = [
	{
		name: "the command line",
		tags: [],
		read: inCommand,
		flag: "--include a.csv",
		describeRefusal: (path: string) => `there seem to be data records in ${path},`,
		isThere: () => true,
	},
	{
		name: "Python",
		tags: ["python"],
		read: inProgram(PYTHON.program, "-B", "-c", IN_PYTHON),
		flag: "include=['a.csv']",
		describeRefusal: describeSdkRefusal,
		isThere: () => PYTHON.hasNumpy,
	},
	{
		name: "R",
		tags: ["r"],
		read: inProgram("Rscript", "-e", IN_R),
		flag: 'include = "a.csv"',
		describeRefusal: describeSdkRefusal,
		isThere: () => works("Rscript", "--default-packages=NULL", "-e", "loadNamespace('jsonlite')"),
	},
];

const times = (count: number, line: (index: number) => string) =>
	Array.from({ length: count }, (_, index) => line(index)).join("\n");
const listed = (count: number, item: (index: number) => string) => times(count, item).replaceAll("\n", ", ");
const inScript = (value: string) => `# Ann's ward\nROWS = ${value}\n${times(60, () => "train(model)")}`;
const RECORDS: Files = {
	"empty.CSV": "",
	"one-row.txt": "id,age\n1,54\n",
	"renamed.py": "name,ward\nAnn,east\nBob,west\n",
	"spaced.txt": `name, ward\n${times(4, () => "Ann, east")}`,
	tabs: "\ufeffid\tward\r\n1\t\r\n2\teast\r\n",
	"semicolons.dat": "Export of March\nid;weight\n1;70,5\n2;81\n",
	"pipes.md": `| id | ward |\n|---|---|\n${times(4, (id) => `| ${id} | east |`)}`,
	"pipes.txt": "name|ward\nAnn|east\n",
	"quoted.txt": 'id,note\n1,"fell,\nand was\nseen, ""twice"""\n2,"well\nagain"\n',
	"savetxt.out": "# made by numpy\n1.0e+00 -2.5e-01\n3.0e+00 4.0e+00\n",
	"fixed.prn": "NAME       BORN        KG\nAnn Lee    1970-01-02  70\nBob        1981-03-04  81\n",
	"ids.txt": "4711\n4712\n",
	"lines.json": '{"id": 1}\n{"id": 2, "note": "a, b"}\n',
	"array.json": JSON.stringify([{ id: 1 }, { id: 2, age: 3 }], null, 2),
	"missing.json": '[{"id": 1, "kg": NaN}, {"id": 2, "kg": -Infinity}]',
	"columns.json": JSON.stringify({ id: { 0: 1, 1: 2, 2: 3, 3: 4 }, age: { 0: 5, 1: 6, 2: 7, 3: 8 } }),
	"nested.json": JSON.stringify({ a: { rows: ["a", "b", "c", "d"].map((id) => [id, 1]) } }),
	"list.yaml": times(5, (id) => `- id: ${id}\n  ward: east`),
	"export.xml": `<all>${times(5, (id) => `<patient id="${id}"/>`)}</all>`,
	"dump.sql": "CREATE TABLE p (id int);\nINSERT INTO p (id)\nVALUES (1);\n",
	"tuples.py": inScript(`[${listed(20, (id) => `(${id}, 'Ann', -1.5e-3)`)}]`),
	"dicts.py": inScript(`[\n${times(20, (id) => `    {"id": ${id}, "kg": None, "a": True},  # seen`)}\n]`),
	"frame.py": inScript(`DataFrame({"id": [${listed(21, String)}], "kg": [${listed(21, () => "np.nan")}]})`),
	"string.py": inScript(JSON.stringify(`id,ward\n${times(10, (id) => `${id},east`)}\n`)),
	"pasted.py": inScript(`"""\n${times(10, (id) => `Ann Lee;${id};`)}\n"""`),
	"shown.ipynb": JSON.stringify({ cells: [{ outputs: [{ output_type: "stream" }] }] }),
};
const CODE: Files = {
	"requirements.txt": `${times(5, (index) => `a${index}[b]>=1,<2`)}\nc > 1, < 3\n`,
	"markers.txt": "a; sys_platform == 'linux'\nb; python_version < '3.12'\n",
	"__init__.py": times(6, (index) => `from .a${index} import b, c`),
	"constants.py": "A = 1\nB = 2\nSHAPE = 3, 4\n",
	"classes.py": `CLASSES = [\n${times(9, (index) => `\t"class ${index}",`)}\n]\n`,
	"layers.py": times(5, () => 'def f(x):\n    """\n    - Input: (N, C)\n    """'),
	"blocks.py": inScript(`[${listed(7, (index) => `[6, ${index}, 3, 2, 0.25, "relu"]`)}]`),
	"steps.py": inScript(`[${listed(100, String)}]`),
	"README.md": "Trains a model, in private.\nRun it, and wait.\n",
	"FILES.md": `| File | Job |\n|---|---|\n${times(9, (index) => `| a${index}.py | Trains |`)}`,
	"settings.yaml": `rate: 0.1\nsize: 3\nmeans:\n${times(9, () => "  - 0.5")}\n${times(4, () => "- name: a")}`,
	"settings.json": JSON.stringify({ mean: [1, 2, 3], std: [1, 2, 3], layers: [{ a: 1 }, { b: 2 }] }, null, 1),
	"query.sql": "INSERT INTO p VALUES (?, ?);\nSELECT 1;\n",
	"vocabulary.txt": "fever\ncough\npain\n",
	"cleared.ipynb": JSON.stringify({ cells: Array(9).fill({ source: [], outputs: [] }) }),
	VERSION: "1.2\n",
};

/** Whole .gitignore files. */
const RULES = [
	"a a/ /a /a/ a/b b/ /x.py *.py /*.py */x.py ? ?? a?c a/* a/*/ a/** a/**/ ** **/b a/**/x.py **/a/**/ab a**",
	String.raw`[ab] [!a] [^ab] [a-c] [c-a] []c] [!]c] [a\-c] a[!x]c [c [] \c c\ \* #c /`,
]
	.flatMap((line) => line.split(/ +/))
	.concat("c  ", "c\\ ", " c", "!c", "c\n!/c", "a/\n!a/c", "a/*\n!a/c", "*\n!*/\n!*.py", "!*.py\n*.py")
	.concat("a/**\n!a/c", "a/**\n!a/**/\n!a/**/x.py", "/*\n!/a\n/a/*\n!/a/b/", "b/\n!/b/", "c\n!b/");
/** A reversed range, and a set that pathspec lets match a slash. */
const MISREAD_BY_PATHSPEC = ["[c-a]", "a[!x]c"];

let base: string;

function write(name: string, files: Files): string {
	for (const [path, content] of Object.entries(files)) {
		mkdirSync(dirname(join(base, name, path)), { recursive: true });
		writeFileSync(join(base, name, path), content);
	}
	return join(base, name);
}

const blank = (...paths: string[]): Files => Object.fromEntries(paths.map((path) => [path, ""]));
const git = (folder: string, ...given: string[]) =>
	execFileSync("git", ["-C", folder, ...given], { encoding: "utf8", stdio: "pipe" });
const keptByGit = (folder: string) =>
	git(folder, "ls-files", "--others", "--exclude-standard")
		.split("\n")
		.filter((path) => path !== "" && !path.endsWith(".gitignore"));

beforeEach(() => {
	base = mkdtempSync(join(tmpdir(), "althing-readers-"));
	vi.stubEnv("XDG_CONFIG_HOME", join(base, "settings"));
	vi.stubEnv("GIT_CONFIG_GLOBAL", join(base, "gitconfig"));
});
afterEach(() => {
	vi.unstubAllEnvs();
	rmSync(base, { recursive: true });
});

for (const { name, tags, read, flag, describeRefusal, isThere } of READERS)
	describe.runIf(isThere())(`code read by ${name}`, { tags, timeout: 120_000 }, () => {
		it("leaves out and lists what is ignored, without a repository", async () => {
			write(".", { ".gitignore": "net.py" });
			const folder = write("code", {
				...blank("train.py", "net.py", "local.yaml", "data/patients.csv"),
				".gitignore": "\ufeffdata/\r\nlocal.yaml  \r\n*.pt\r\nlink\r\n",
				"best.pt": new Uint8Array(600_000).fill(0xff),
			});
			symlinkSync("data", join(folder, "link"));

			expect(await read([{ folder }])).toEqual([
				{ sent: ["net.py", "train.py"], leftOut: [".gitignore", "best.pt", "data", "link", "local.yaml"] },
			]);
		});

		it("follows the rules above it, also in a linked worktree and an ignored folder", async () => {
			write("settings", { "git/ignore": "*.own\n" });
			write("main", { ".git/info/exclude": "*.local\n!kept.own", ".git/worktrees/a/commondir": "../..\n" });
			write("linked", { ".git": "gitdir: ../main/.git/worktrees/a\n" });
			const folders = ["main", "linked"].map((root) => {
				write(root, { ".gitignore": "/a/code/b.py\n*.log\na/\n", "a/.gitignore": "!kept.log" });
				const files = blank("train.py", "b.py", "c.log", "kept.log", "d.local", "e.own", "kept.own");
				return { folder: write(`${root}/a/code`, files) };
			});

			const answer = { sent: ["kept.log", "kept.own", "train.py"] };
			expect(await read(folders)).toMatchObject([answer, answer]);
		});

		it.runIf(HAS_GIT)("follows Git's settings", async () => {
			write(".", { own: "*.OWN", gitconfig: `[core]\nignoreCase = yes\nexcludesFile = ${base}/own\n` });
			const folder = write("code", blank("train.py", "a.own"));
			expect(await read([{ folder }])).toEqual([{ sent: ["train.py"], leftOut: ["a.own"] }]);
		});

		it.runIf(HAS_GIT)("ignores what Git does", { tags: "slow" }, async () => {
			const paths = ["x.py", "ab", "c", "a/x.py", "a/c", "a/b/x.py", "a/a/b/ab", "b/a", "b/b/c"];
			const known = RULES.filter((rules) => name !== "Python" || !MISREAD_BY_PATHSPEC.includes(rules));
			const cases = known.map((rules, index) =>
				write(`${Math.floor(index / 25)}/case${index}`, { ...blank(...paths), ".gitignore": rules }),
			);
			const folders = [...new Set(cases.map((one) => dirname(one)))];
			for (const folder of folders) writeFileSync(join(folder, "train.py"), "");
			write(".", { ".gitignore": "**/b/b/c" });
			git(base, "init");

			const answers = await read(folders.map((folder) => ({ folder })));
			expect(answers.map(({ sent, error }) => sent?.toSorted() ?? error)).toEqual(folders.map(keptByGit));
		});

		it("never sends a file that a named class ignores", async () => {
			const folder = write("code", { ...blank("train.py", "1.txt"), ".gitignore": "[[:digit:]].txt" });
			const answer = name === "Python" ? { error: expect.stringContaining("[0-9]") } : { sent: ["train.py"] };
			expect(await read([{ folder }])).toMatchObject([answer]);
		});

		it("refuses each kind of records until it is named", async () => {
			const requests = Object.entries(RECORDS).map(([path, text]) => ({
				folder: write(`with-${path}`, { "train.py": "", [path]: text }),
				include: [path],
			}));
			const answers = await read([...requests.map(({ folder }) => ({ folder })), ...requests]);

			const paths = Object.keys(RECORDS);
			expect(answers).toEqual([
				...paths.map((path) => ({ error: expect.stringContaining(describeRefusal(path)) })),
				...paths.map((path) => ({ sent: [path, "train.py"].sort(), leftOut: [] })),
			]);
		});

		it("takes code and settings for no records", async () => {
			const examples = ["digits-pytorch", "flower-pytorch", "flower-sklearn", "glosses-lora", "mail-sklearn"];
			const folders = [
				write("code", { "train.py": "", ...CODE }),
				...examples.map((one) => join(ROOT, "examples", one)),
			];
			const answers = await read(folders.map((folder) => ({ folder })));
			expect(answers.flatMap(({ error }) => error ?? [])).toEqual([]);
		});

		it("sends an ignored file that is named, and nothing beside it", async () => {
			const folder = write("code", {
				...blank("train.py", "data/a.csv", "data/b.txt"),
				".gitignore": "data",
			});
			expect(await read([{ folder, include: ["./data/a.csv"] }])).toEqual([
				{ sent: ["data/a.csv", "train.py"], leftOut: [".gitignore", "data/b.txt"] },
			]);
		});

		it("says what to do about large records, an ignored script and a wrong name", async () => {
			const folder = write("code", { "train.py": "", ".env": "", "a.csv": "1,2\n".repeat(200_000) });
			const answers = await read([
				{ folder },
				{ folder: write("ignored", { "train.py": "", ".gitignore": "*" }) },
				...["absent.csv", ".env", "../ignored/train.py"].map((path) => ({ folder, include: [path] })),
			]);
			expect(answers.map(({ error }) => error)).toEqual(
				[flag, "Git ignores train.py", ...Array(3).fill("a file that can be sent")].map((text) =>
					expect.stringContaining(text),
				),
			);
		});
	});
