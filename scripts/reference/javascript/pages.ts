/** The JavaScript reference: every export of node/index.ts, except for the types that the RPC's reference describes. */
import { join, relative } from "node:path";
import { SymbolFlags, type Symbol as TypeSymbol } from "typescript/sync";
import { slug } from "../../markdown.ts";
import { readSources } from "../compiler.ts";
import { code, type Parts, paragraphs, table } from "../format.ts";
import { loadRpcReference } from "../rpc/pages.ts";
import { renderEntry } from "./entries.ts";
import { declarations } from "./fields.ts";

const ROOT = join(import.meta.dirname, "../../..");

const TITLES = { client: "Call a node", daemon: "Run a node", services: "Services" };
type Page = keyof typeof TITLES;

/** The first pattern that matches an export's `FILE NAME` places it. */
const PLACES: readonly (readonly [RegExp, Page])[] = [
	[/(?:Services?| Caller| CallContext| ModelArtifact| ModelFile)$/, "services"],
	[/^node\/(?:daemon\/|version)/, "daemon"],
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

/**
 * @param rpcPages the page under docs/reference/rpc of each type that is described there, and so gets no entry
 * @throws Error if the project at `root` does not load, or an export has no docstring
 */
export function readEntries(root: string, rpcPages: ReadonlyMap<string, string>): Entry[] {
	return readSources(root, ({ checker, listExports }) => {
		const exported = listExports("node/index.ts")
			.sort(compare)
			.map((symbol) => ({ symbol, name: symbol.name, page: choosePage(root, symbol) }));
		const links = new Map(
			exported
				.filter(({ symbol }) => symbol.flags & SymbolFlags.Type)
				.map(({ symbol, name, page }) => [
					checker.getDeclaredTypeOfSymbol(symbol).id,
					link(name, rpcPages.has(name) ? `../rpc/${rpcPages.get(name)}` : page),
				]),
		);

		return exported
			.filter(({ name }) => !rpcPages.has(name))
			.map(({ symbol, name, page }) => ({ name, page, text: renderEntry({ checker, links }, symbol) }));
	});
}

let entries: Entry[] | undefined;

function entriesOn(page: string): Entry[] {
	entries ??= readEntries(ROOT, loadRpcReference().typePages);
	return entries.filter((entry) => entry.page === page);
}

function contents(): string {
	const rows = Object.entries(TITLES).map(([page, title]) => [
		`[${title}](javascript/${page}.md)`,
		entriesOn(page)
			.map(({ name }) => link(name, `javascript/${page}`))
			.join(", "),
	]);
	const rpcTypes = [...loadRpcReference().typePages].map(([name, page]) => link(name, `rpc/${page}`));
	return table(["Page", "Names"], [...rows, ["[Admin RPC](rpc.md)", rpcTypes.join(", ")]]);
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
