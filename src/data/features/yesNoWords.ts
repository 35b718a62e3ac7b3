/** Words for yes and no in languages other than English. */
export const WORDS: readonly (readonly [yes: string, no: string])[] = [
	["ja", "nein"],
	["ja", "nee"],
	["ja", "nej"],
	["ja", "nei"],
	["oui", "non"],
	["sí", "no"],
	["si", "no"],
	["sì", "no"],
	["sim", "não"],
	["tak", "nie"],
	["ano", "ne"],
	["da", "ne"],
	["kyllä", "ei"],
	["да", "нет"],
	["是", "否"],
	["はい", "いいえ"],
];
