/**
 * Reads the SVG that svg.ts writes back into a tree, for PDF and for the dashboard, whose content security policy forbids
 * parsing markup. It is not an XML parser: it relies on svg.ts escaping every `<`, `>`, `&` and quote in a text.
 */

export interface SvgNode {
	readonly name: string;
	readonly attributes: Readonly<Record<string, string>>;
	readonly children: (SvgNode | string)[];
}

/** No element or attribute here can run a script or load a resource. */
const ELEMENTS = /^(svg|g|title|text|rect|circle|polyline|polygon|path)$/;
const ATTRIBUTES =
	/^(xmlns|viewBox|role|x|y|cx|cy|r|d|width|height|points|transform|text-anchor|shape-rendering|font-(family|size|weight)|fill(-opacity)?|stroke(-width|-dasharray)?)$/;

/** @throws Error for an element or attribute that charts do not use */
export function svgTree(svg: string): SvgNode {
	const open: SvgNode[] = [{ name: "", attributes: {}, children: [] }];
	for (const [, closes, name, written = "", content] of svg.matchAll(/<(\/?)([^\s<>/]+)([^<>]*)>|([^<]+)/g)) {
		const parent = open.at(-1)!;
		if (name === undefined) {
			if (parent.name === "text" || parent.name === "title") parent.children.push(unescaped(content!));
		} else if (closes) open.pop();
		else {
			const node = { name: known(name, ELEMENTS), attributes: attributesOf(written), children: [] };
			parent.children.push(node);
			if (!written.endsWith("/")) open.push(node);
		}
	}
	return open[0]!.children[0] as SvgNode;
}

function attributesOf(written: string): SvgNode["attributes"] {
	const pairs = [...written.matchAll(/ ([^\s=]+)="([^"]*)"/g)];
	return Object.fromEntries(pairs.map(([, key, value]) => [known(key!, ATTRIBUTES), unescaped(value!)]));
}

function known(name: string, allowed: RegExp): string {
	if (!allowed.test(name)) throw new Error(`A chart cannot contain "${name}".`);
	return name;
}

function unescaped(content: string): string {
	return content.replace(/&#(\d+);/g, (_, code) => String.fromCharCode(Number(code)));
}

/** Returns the numbers in an attribute, such as a list of points. */
export function numbersIn(text: string): number[] {
	return (text.match(/-?[\d.]+/g) ?? []).map(Number);
}

/** Returns the share of a text's width that lies left of its position. */
export function anchorShare({ "text-anchor": anchor }: SvgNode["attributes"]): number {
	if (anchor === "middle") return 0.5;
	return anchor === "end" ? 1 : 0;
}
