//! The variants of a product as the seller thinks of them: sizes down the side, and colours along the top.

use firstcome_api_types::variant::{Options, options_text};
use maud::{Html, html};

/// The layout of a product's variants in a grid of rows and columns.
pub(in crate::console) struct Grid<'o> {
    /// The name of the option that labels the columns. Without one, the grid has a single column.
    pub(in crate::console) across: Option<&'o str>,
    /// For each row, the values of all options except the one that labels the columns.
    pub(in crate::console) rows: Vec<Options>,
    /// The values of the option that labels the columns.
    pub(in crate::console) columns: Vec<String>,
    /// The row and the column of each variant.
    places: Vec<(usize, usize)>,
}

impl<'o> Grid<'o> {
    /// Lays out variants, given by their options, in a grid. The option `colour` labels the columns if
    /// every variant also has another option.
    pub(in crate::console) fn new(variants: &[&Options], colour: Option<&'o str>) -> Self {
        let has_two = variants.iter().all(|options| options.len() > 1);
        let across = if has_two { colour } else { None };
        let mut grid = Self { across, rows: Vec::new(), columns: Vec::new(), places: Vec::new() };
        for options in variants {
            let mut others = (*options).clone();
            let column = across.and_then(|name| others.remove(name)).unwrap_or_default();
            grid.places
                .push((position(&mut grid.rows, others), position(&mut grid.columns, column)));
        }
        grid
    }

    /// Returns the list index of the variant in this cell of the grid, or `None` if the cell is empty.
    pub(in crate::console) fn variant_at(&self, row: usize, column: usize) -> Option<usize> {
        self.places.iter().position(|place| *place == (row, column))
    }

    /// Renders the grid of variants. `cell` renders one variant, given its index in the list of
    /// variants.
    pub(in crate::console) fn render(&self, cell: impl Fn(usize) -> Html) -> Html {
        let row = |row: usize| {
            let variants = (0..self.columns.len()).map(|column| self.variant_at(row, column));
            variants.map(|variant| variant.map_or_default(&cell)).collect()
        };
        let columns: Vec<_> = self.columns.iter().map(|name| html! { (name) }).collect();
        let rows = self
            .rows
            .iter()
            .enumerate()
            .map(|(at, options)| (html! { (options_text(options)) }, row(at)));
        self.table(&columns, rows)
    }

    /// Renders a grid from its column headings and its rows, each given as a heading and cells.
    pub(in crate::console) fn table(
        &self,
        columns: &[Html],
        rows: impl Iterator<Item = (Html, Vec<Html>)>,
    ) -> Html {
        html! { div.variants { table {
            @if self.across.is_some() { thead { tr { td {} @for head in columns { th scope="col" { (head) } } } } }
            tbody { @for (head, cells) in rows { tr { th scope="row" { (head) } @for cell in cells { td { (cell) } } } } }
        } } }
    }
}

/// Returns the index of `value` in `list`, appending it first if it is missing.
fn position<T: PartialEq>(list: &mut Vec<T>, value: T) -> usize {
    list.iter().position(|known| *known == value).unwrap_or_else(|| {
        list.push(value);
        list.len() - 1
    })
}
