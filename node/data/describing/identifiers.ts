/** Recognizes row numbers and identifiers by the column name alone. */

/** Unnamed columns as this node, pandas, readr and Arrow call them, and usual names of row numbers. */
const ROW_NUMBER =
	/^(?:column \d+|unnamed:? ?\d+(?:\.\d+)?|\.\.\.\d+|__index_level_\d+__|#|_n_|idx|index|rows?|row[ _.-]?(?:names?|index|num))$/i;
const RECORD_KEY =
	/^(?:_?id|uuid|mrn|(?:row|record|case|patient|pat|subject|subj|participant|person|sample|customer|user|passenger)[ _.-]?(?:id|key|no|nr|number)\.?)$/i;

/** Whether a header says that its column is a row number or the key of a record. */
export function isIdentifierName(name: string): boolean {
	return ROW_NUMBER.test(name) || RECORD_KEY.test(name);
}

/** Whether a header says that its column holds codes, such as `ward_id`: categories perhaps, never quantities. */
export function isCodeName(name: string): boolean {
	return /[^a-z]id$/i.test(name) || /[a-z](?:Id|ID)$/.test(name);
}
