/** Parses the Markdown of a model card into plain text blocks. Nothing in it becomes a link or markup. */

export type Block =
	| { readonly kind: "heading"; readonly text: string }
	| { readonly kind: "text"; readonly text: string }
	| { readonly kind: "code"; readonly lines: string[] }
	| { readonly kind: "list"; readonly items: { readonly text: string; readonly inner: string[] }[] }
	/** The header row comes first. */
	| { readonly kind: "table"; readonly rows: string[][] };

export function cardSections(markdown: string): { readonly title: string; readonly blocks: Block[] }[] {
	const sections = [{ title: "Model", blocks: [] as Block[] }];
	let open: Block | undefined;
	for (const line of markdown.split("\n")) {
		const before = open;
		if (open?.kind === "code" && /^( {4}|$)/.test(line)) open.lines.push(line.slice(4));
		else if (line.startsWith("## ")) sections.push({ title: plain(line.replace(/^#+/, "")), blocks: [] });
		// The page shows the title, and images are available as downloads.
		else open = /^($|# |!\[)/.test(line) ? undefined : withLine(open, line);
		if (open !== undefined && open !== before) sections.at(-1)!.blocks.push(open);
	}
	return sections;
}

/** @returns the open block if the line continues it, or a new block */
function withLine(open: Block | undefined, line: string): Block {
	if (line.startsWith("###")) return { kind: "heading", text: plain(line.replace(/^#+/, "")) };
	if (line.startsWith("    ")) return { kind: "code", lines: [line.slice(4)] };
	if (line.startsWith("|")) {
		const table: Block = open?.kind === "table" ? open : { kind: "table", rows: [] };
		if (!line.startsWith("|-")) table.rows.push(line.match(/(\\.|[^\\|])+/g)?.map(plain) ?? []);
		return table;
	}
	if (!/^ *- /.test(line)) return { kind: "text", text: plain(line) };
	const list: Block = open?.kind === "list" ? open : { kind: "list", items: [] };
	const text = plain(line.replace("-", ""));
	const outer = line.startsWith(" ") ? list.items.at(-1) : undefined;
	if (outer === undefined) list.items.push({ text, inner: [] });
	else outer.inner.push(text);
	return list;
}

function plain(text: string): string {
	return text.replace(/\\(.)|`|\*\*/g, "$1").trim();
}
