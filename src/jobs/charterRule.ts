/** The sentence that ends every refusal by a rule of the charter. */

/** @param key the rule's dotted path in a rules file */
export function howToAmend(key: string): string {
	return `A quorum can change ${key} with \`althing federation amend --rules FILE\`.`;
}
