//! The columns of the orders export. Programs read them by position, so new ones go at the very end.

use std::borrow::Cow;

use firstcome_api_types::address::DeliveryAddress;
use firstcome_api_types::audit::OrderCustomerBody;
use firstcome_api_types::rfc3339;
use firstcome_api_types::variant::full_name;
use firstcome_api_types::variant::options_text;
use firstcome_api_types::words::payment_word;
use firstcome_domain::kernel::currency::format_price;
use firstcome_domain::order::{Line, Order, Status};
use firstcome_domain::payment::{Provider, refunds};
use firstcome_domain::stock::PoolId;

use super::export_columns::{ExportColumn, titles};
use crate::request::sheet::{optional, text};

type Cell = Cow<'static, str>;

const ORDER: [ExportColumn; 14] = [
    ("order_id", "The order's ID."),
    ("status", "The order's status."),
    ("placed_at", "When the order was placed."),
    ("ticket", "The log entry that decided the order."),
    ("customer_id", "The buyer's ID."),
    ("product_id", "The ID of the line's product."),
    ("sale_id", "The ID of the line's sale, if it has one."),
    ("name", "The product's name."),
    (
        "quantity",
        "The line's units. A file of paid orders with addresses leaves out refunded ones.",
    ),
    ("unit_price", "The price of one unit, with its currency."),
    (
        "order_total",
        "The order's total, with its currency. It repeats on every row, so do not sum it.",
    ),
    ("payment_id", "The ID of the order's payment."),
    ("tracking_no", "The parcel's tracking number."),
    ("entered_at", "When the order got its status."),
];
const ADDRESS: [ExportColumn; 8] = [
    ("recipient", "The recipient's name."),
    ("phone", "The recipient's phone number."),
    ("country", "The two-letter code of the country."),
    ("postcode", "The postcode."),
    ("region", "The state or province."),
    ("city", "The city."),
    ("line1", "The first line of the street address."),
    ("line2", "Its second line."),
];
const BOOKKEEPING: [ExportColumn; 24] = [
    ("number", "The order number."),
    ("test", "Whether it is a sandbox order. A real shop does not export those."),
    ("payment_status", "The payment's status."),
    ("paid_at", "When the order was paid."),
    ("provider", "Who took the money, or `outside` if staff recorded it."),
    ("provider_ref", "The provider's reference."),
    ("currency", "The currency of the following amounts, which are plain numbers such as `12.50`."),
    ("unit_amount", "The price of one unit."),
    ("line_total", "The price of the line."),
    ("order_amount", "The order's total."),
    ("paid_amount", "The money that was taken."),
    ("refunded_amount", "The sum of confirmed refunds."),
    ("owed_amount", "The money that is still to be refunded."),
    ("refunded_quantity", "The line's refunded units."),
    ("remaining_quantity", "The line's paid units that remain."),
    ("carrier", "The parcel's carrier."),
    ("sku", "The product's article number."),
    ("options", "The variant's options."),
    ("tax_basis_points", "The line's tax rate: `1900` is 19 %."),
    ("subtotal", "The price of the order's items, before refunds."),
    ("shipping", "The order's shipping fee, before refunds."),
    ("tax", "The tax that was booked for the items and the fee, before refunds."),
    ("refunded_tax", "The tax of confirmed refunds."),
    ("net_tax", "The tax that remains in the books, where a refund counts as soon as it is owed."),
];
const CUSTOMER: [ExportColumn; 2] = [
    ("customer_name", "The buyer's name, even if the order needs no shipping."),
    ("customer_email", "The buyer's e-mail address."),
];
/// Columns that were added later. They come last, so that the other columns keep their positions from
/// earlier releases.
const LATER: [ExportColumn; 2] = [
    ("tax_country", "The country whose tax applies."),
    ("reservation", "Whether the order is only a reservation."),
];

/// The columns of the CSV file for the courier. The same file is later imported again, with `carrier`
/// and `tracking_no` filled in.
pub(super) const PARCEL: [ExportColumn; 14] = [
    ("order_number", "The order number."),
    ("recipient", "The recipient's name."),
    ("phone", "The recipient's phone number."),
    ("country", "The two-letter code of the country."),
    ("postcode", "The postcode."),
    ("region", "The state or province."),
    ("city", "The city."),
    ("line1", "The first line of the street address."),
    ("line2", "Its second line."),
    ("items", "What to pack, without refunded units."),
    ("carrier", "Empty: fill it in before you import the file."),
    ("tracking_no", "Empty: fill it in before you import the file."),
    ("ships_from", "The day from which a pre-order ships."),
    ("email", "The buyer's e-mail address, for the courier's notifications."),
];

/// The columns of an event's guest list.
pub(super) const DOOR: [ExportColumn; 6] = [
    ("name", "The buyer's name."),
    ("email", "The buyer's e-mail address."),
    ("order_number", "The order number."),
    ("item", "The product, with its options."),
    ("quantity", "The paid units that remain."),
    ("status", "The order's status. An item that is picked up is `paid` until it is `delivered`."),
];

/// Returns whether the order export or the courier's file can have a column with this title.
pub(crate) fn is_title(title: &str) -> bool {
    [&ORDER[..], &ADDRESS, &BOOKKEEPING, &CUSTOMER, &PARCEL, &LATER]
        .iter()
        .any(|columns| titles(columns).contains(&title))
}

/// Returns the guest list rows of a paid order: one for each of its lines from `sale` that still
/// has units. Returns no rows if the order's status does not count as sold.
pub(super) fn door_list_rows(
    order: &Order,
    sale: PoolId,
    customer: &OrderCustomerBody,
) -> Vec<Vec<Cell>> {
    let lines = order
        .lines
        .iter()
        .filter(|it| it.is_from(sale) && it.units_left() > 0 && order.status.is_sold());
    // Beside a parcel, the order's status says nothing about an item that is picked up.
    let status = |line: &Line| match order.status {
        _ if line.extra.is_handed_over => Status::Delivered,
        _ if line.extra.needs_handover && order.is_to_hand_over(line) => Status::Paid,
        status => status,
    };
    let cells = |line: &Line| {
        vec![
            optional(customer.name.as_ref()),
            optional(customer.email.as_ref()),
            name_of(order),
            text(&full_name(&line.name, &line.extra.options)),
            text(&line.units_left()),
            status(line).as_str().into(),
        ]
    };
    lines.map(cells).collect()
}

/// Returns a cell with the order's number, or its id if it has no number.
fn name_of(order: &Order) -> Cell {
    order.number().map_or_else(|| text(&order.id), |number| text(&number))
}

/// Returns an order's row in the parcel export, or `None` if it has no address or no remaining
/// units of a product that needs shipping. Does not check whether the order is paid or already
/// shipped.
pub(super) fn parcel(order: &Order, customer: &OrderCustomerBody) -> Option<Vec<Cell>> {
    let address = customer.address.as_ref()?;
    let lines = order.lines.iter().filter(|line| line.units_left() > 0 && !line.extra.no_shipping);
    let item =
        |it: &Line| format!("{} x {}", it.units_left(), full_name(&it.name, &it.extra.options));
    let items = lines.map(item).collect::<Vec<_>>().join("; ");
    let rest = [
        text(&items),
        Cell::default(),
        Cell::default(),
        optional(order.ships_from().map(rfc3339::format_date)),
        optional(customer.email.as_ref()),
    ];
    if items.is_empty() {
        return None;
    }
    Some([name_of(order)].into_iter().chain(address_cells(address)).chain(rest).collect())
}

/// The options that determine the columns and rows of an order export.
#[derive(Clone, Copy)]
pub(super) struct OrderColumns {
    pub(super) with_addresses: bool,
    /// The file is used for shipping, so `quantity` leaves out refunded units.
    pub(super) is_for_labels: bool,
}

impl OrderColumns {
    /// Returns the columns of the order export.
    pub(super) fn columns(self) -> Vec<ExportColumn> {
        if self.with_addresses {
            [ORDER.as_slice(), &ADDRESS, &BOOKKEEPING, &CUSTOMER, &LATER].concat()
        } else {
            [ORDER.as_slice(), &BOOKKEEPING, &LATER].concat()
        }
    }

    /// Returns an order's export rows, one per order line. In an export for shipping labels, a line's
    /// quantity excludes refunded units, and lines with no units left are skipped.
    pub(super) fn lines(
        self,
        order: &Order,
        customer: Option<&OrderCustomerBody>,
    ) -> Vec<Vec<Cell>> {
        let quantity =
            |line: &Line| if self.is_for_labels { line.units_left() } else { line.quantity };
        let lines = order.lines.iter().filter(|line| quantity(line) > 0).enumerate();
        let lines = lines.map(|(position, line)| {
            let mut cells = order_cells(order, line, quantity(line)).to_vec();
            if let Some(customer) = customer {
                cells.extend(customer.address.as_ref().map_or_default(address_cells));
            }
            cells.extend(bookkeeping_cells(order, line, quantity(line), position == 0));
            cells.extend(
                customer
                    .into_iter()
                    .flat_map(|it| [&it.name, &it.email])
                    .map(|it| optional(it.as_ref())),
            );
            cells.push(optional(order.extra.tax_country.map(|it| it.as_str().to_owned())));
            cells.push(text(&order.is_uncommitted()));
            cells
        });
        lines.collect()
    }
}

fn order_cells(order: &Order, line: &Line, quantity: u32) -> [Cell; ORDER.len()] {
    let price = |amount| text(&format_price(amount, order.currency.as_str()));
    let sale = match line.pool {
        PoolId::Product(_) => None,
        PoolId::Sale(id) => Some(id),
    };
    [
        text(&order.id),
        order.status.as_str().into(),
        text(&rfc3339::format(order.ticket.now)),
        text(&order.ticket.revision),
        text(&order.customer),
        text(&line.product),
        optional(sale),
        text(&line.name),
        text(&quantity),
        price(line.unit_price.amount),
        price(order.total),
        text(&order.payment_id()),
        optional(order.tracking_no.as_ref().and_then(|it| it.readable())),
        text(&rfc3339::format(order.entered_at)),
    ]
}

fn address_cells(address: &DeliveryAddress) -> [Cell; ADDRESS.len()] {
    [
        text(&address.recipient),
        text(&address.phone),
        optional(address.country.as_ref()),
        optional(address.postcode.as_ref()),
        optional(address.region.as_ref()),
        optional(address.city.as_ref()),
        text(&address.line1),
        optional(address.line2.as_ref()),
    ]
}

/// Returns the payment and amount cells for one order line of the export. The amounts of the whole
/// order are on its first line only, so that their columns can be summed.
fn bookkeeping_cells(
    order: &Order,
    line: &Line,
    quantity: u32,
    is_first: bool,
) -> [Cell; BOOKKEEPING.len()] {
    let currency = order.currency.as_str();
    let plain = |amount| text(&format_price(amount, currency).trim_end_matches(currency));
    let once = |amount| if is_first { plain(amount) } else { Cell::default() };
    let capture = order.payment.captures.first();
    [
        optional(order.number()),
        text(&order.is_test()),
        payment_word(order.payment.status).to_string().into(),
        optional(order.paid_at().map(rfc3339::format)),
        optional(capture.map(|it| it.provider.map_or("outside", Provider::as_str))),
        optional(capture.map(|it| &it.provider_ref)),
        text(&currency),
        plain(line.unit_price.amount),
        plain(line.price_of(quantity)),
        once(order.total),
        once(order.payment.captured()),
        once(refunds::refunded(order)),
        once(order.payment.owed()),
        text(&line.extra.refunded_quantity),
        text(&if order.status.is_sold() { line.units_left() } else { 0 }),
        optional(order.extra.carrier.as_ref()),
        optional(line.extra.sku.as_ref()),
        text(&options_text(&line.extra.options)),
        text(&line.extra.tax_basis_points),
        once(order.subtotal()),
        once(order.extra.shipping.amount),
        once(if order.paid_at().is_some() { order.paid_tax() } else { order.tax() }),
        once(order.refunded_tax()),
        once(order.booked_tax()),
    ]
}
