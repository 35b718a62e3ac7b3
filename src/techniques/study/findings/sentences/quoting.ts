export function quote(name: string): string {
	return `"${name}"`;
}

export function quoteAll(names: readonly string[]): string {
	return names.map(quote).join(", ");
}
