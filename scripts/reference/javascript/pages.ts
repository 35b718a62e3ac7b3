/** The JavaScript reference: every export of node/index.ts, read with the compiler's API. TypeDoc needs TypeScript 6. */
import { join, relative } from "node:path";
import { API, SymbolFlags, type Symbol as TypeSymbol } from "typescript/unstable/sync";
import { slug } from "../../markdown.ts";
import { code, type Parts, paragraphs, table } from "../format.ts";
import { renderEntry } from "./entries.ts";
import { declarations } from "./fields.ts";

const ROOT = join(import.meta.dirname, "../../..");

const TITLES = {
	client: "Call a node",
	daemon: "Run a node",
	jobs: "Jobs and models",
	data: "Data and budgets",
	federation: "Members and keys",
	services: "Services",
};
type Page = keyof typeof TITLES;

/** The first pattern that matches an export's `FILE NAME` places it. */
const PLACES: readonly (readonly [RegExp, Page])[] = [
	[/(?:Services?| Caller| CallContext)$/, "services"],
	[/^node\/api\/jobs\//, "jobs"],
	[/^node\/api\/data\//, "data"],
	[/^node\/api\/federation\/| PeerView$/, "federation"],
	[/^node\/(?:daemon\/|api\/operations\/|version)/, "daemon"],
];

interface Entry {
	readonly name: string;
	readonly page: Page;
	readonly text: string;
}

const link = (name: string, page: string) => `[${code(name)}](${page}.md#${slug(name)})`;

function choosePage(root: string, symbol: TypeSymbol): Page {
	const file = relative(root, declarations(symbol)[0]?.getSourceFile().fileName ?? root);
	return PLACES.find(([pattern]) => pattern.test(`${file} ${symbol.name}`))?.[1] ?? "client";
}

/** Functions come first, then the interfaces that they take and return, and then the rest by name. */
function compare(a: TypeSymbol, b: TypeSymbol): number {
	const rank = ({ flags, name }: TypeSymbol) =>
		flags & SymbolFlags.Function ? 0 : /(?:Client|Options|Services)$/.test(name) ? 1 : 2;
	return rank(a) - rank(b) || a.name.localeCompare(b.name, "en");
}

/** @throws Error if the project at `root` does not load, or an export has no docstring */
export function readEntries(root: string): Entry[] {
	const api = new API({ cwd: root });
	try {
		const [project] = api.updateSnapshot({ openProjects: [join(root, "tsconfig.build.json")] }).getProjects();
		const index = project?.program.getSourceFile(join(root, "node/index.ts"));
		const module = index && project?.checker.getSymbolAtLocation(index);
		if (project === undefined || module === undefined)
			throw new Error("tsconfig.build.json must include node/index.ts.");

		const { checker } = project;
		const exported = checker
			.getExportsOfModule(module)
			.map((symbol) => (symbol.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol))
			.sort(compare)
			.map((symbol) => ({ symbol, name: symbol.name, page: choosePage(root, symbol) }));
		const links = new Map(
			exported
				.filter(({ symbol }) => symbol.flags & SymbolFlags.Type)
				.map(({ symbol, name, page }) => [checker.getDeclaredTypeOfSymbol(symbol).id, link(name, page)]),
		);

		return exported.map(({ symbol, name, page }) => ({
			name,
			page,
			text: renderEntry({ checker, links }, symbol),
		}));
	} finally {
		api.close();
	}
}

let entries: Entry[] | undefined;

function entriesOn(page: string): Entry[] {
	entries ??= readEntries(ROOT);
	return entries.filter((entry) => entry.page === page);
}

function contents(): string {
	const rows = Object.entries(TITLES).map(([page, title]) => [
		`[${title}](javascript/${page}.md)`,
		entriesOn(page)
			.map(({ name }) => link(name, `javascript/${page}`))
			.join(", "),
	]);
	return table(["Page", "Names"], rows);
}

export const JAVASCRIPT_PAGES: Readonly<Record<string, Parts>> = {
	"docs/reference/javascript.md": { contents },
	...Object.fromEntries(
		Object.keys(TITLES).map((page) => [
			`docs/reference/javascript/${page}.md`,
			{ names: () => paragraphs(entriesOn(page).map(({ text }) => text)) },
		]),
	),
};
