//! What a shop would build instead of `firstcome`: the same purchase endpoint on Redis, etcd or SQL.
//!
//! `peers token` prints a token; `peers MODE` serves `POST /purchases` on 127.0.0.1:8081; `main` lists the modes.
//! Every mode checks an HS256 token, parses the same JSON and answers the same shape,
//! so only the store behind the endpoint differs. `redis-lock-mysql` is the usual first-come design: a lock in
//! Redis around read, decrement and insert in MySQL (MariaDB here). `run.sh` starts the stores and drives the load.

mod etcd;

use axum::{
    Json, Router,
    extract::State,
    http::{HeaderMap, StatusCode},
    routing::post,
};
use jsonwebtoken::{Algorithm, DecodingKey, EncodingKey, Header, Validation, decode, encode};
use mysql_async::prelude::Queryable;
use serde::{Deserialize, Serialize};
use std::sync::{
    Arc,
    atomic::{AtomicI64, Ordering},
};

const SECRET: &[u8] = b"0123456789abcdef0123456789abcdef";
const STOCK: i64 = 1_000_000_000;

/// Checks stock, refuses a second purchase of the same buyer, stores the order, all in one script.
const BUY: &str = "local left = tonumber(redis.call('GET', KEYS[1])) \
    if left < tonumber(ARGV[1]) then return -1 end \
    if redis.call('SADD', KEYS[2], ARGV[2]) == 0 then return -2 end \
    redis.call('XADD', KEYS[3], '*', 'buyer', ARGV[2], 'quantity', ARGV[1]) \
    return redis.call('DECRBY', KEYS[1], ARGV[1])";

const PG_BUY: &str = "with taken as (update stock set units = units - $2 where sale = $1 and units >= $2 returning units) \
    insert into orders (sale, buyer, quantity, ticket) select $1, $3, $2, units from taken returning id, ticket";

/// One row for each unit, so that no buyer waits for a row lock while another one's commit is replicated.
const PG_BUY_UNIT: &str = "with taken as (delete from units where id = (select id from units where sale = $1 \
    order by id for update skip locked limit 1) returning id) \
    insert into orders (sale, buyer, quantity, ticket) select $1, $3, $2, id from taken returning id, ticket";

const PG_UNITS: &str = "create table units (id bigint primary key, sale bigint not null); \
    insert into units select id, 1 from generate_series(1, 200000) id; analyze units";

/// The pool size. It equals the load generator's concurrency, so no request waits for a connection.
const CONNECTIONS: usize = 64;

const PG_SCHEMA: &str = "drop table if exists stock, orders; \
    create table stock (sale bigint primary key, units bigint not null check (units >= 0)); \
    create table orders (id bigserial primary key, sale bigint, buyer bigint, quantity bigint, ticket bigint, \
    at timestamptz default now(), unique (sale, buyer)); \
    insert into stock values (1, 1000000000)";

#[derive(Serialize, Deserialize)]
struct Claims {
    sub: u64,
    exp: u64,
}

#[derive(Deserialize)]
struct Purchase {
    sale: i64,
    quantity: i64,
}

#[derive(Serialize)]
struct Order {
    order: i64,
    ticket: i64,
}

/// Frees the lock only if it is still ours.
const UNLOCK: &str =
    "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0";

enum Store {
    Noop,
    Etcd(etcd::Etcd),
    LockMysql {
        connection: redis::aio::MultiplexedConnection,
        unlock: redis::Script,
        pool: mysql_async::Pool,
    },
    Redis {
        connection: redis::aio::MultiplexedConnection,
        script: redis::Script,
    },
    /// `WAIT` and `WAITAOF` block their connection, so each request has one of its own.
    ReplicatedRedis {
        idle: std::sync::Mutex<Vec<redis::aio::MultiplexedConnection>>,
        script_hash: String,
        /// Whether a replica must have synced the purchase, and not only received it.
        is_synced: bool,
    },
    PgUnits(deadpool_postgres::Pool),
    Pg {
        pool: deadpool_postgres::Pool,
        lock: bool,
    },
}

struct Shop {
    key: DecodingKey,
    validation: Validation,
    buyers: AtomicI64,
    store: Store,
}

type Failure = (StatusCode, String);

fn failed(error: impl std::fmt::Display) -> Failure {
    (StatusCode::INTERNAL_SERVER_ERROR, error.to_string())
}

fn sold_out() -> Failure {
    (StatusCode::CONFLICT, "sold out".into())
}

async fn purchase(
    State(shop): State<Arc<Shop>>,
    headers: HeaderMap,
    Json(wanted): Json<Purchase>,
) -> Result<(StatusCode, Json<Order>), Failure> {
    let denied = || (StatusCode::UNAUTHORIZED, String::new());
    let token = headers
        .get("authorization")
        .and_then(|v| v.to_str().ok())
        .and_then(|v| v.strip_prefix("Bearer "));
    decode::<Claims>(token.ok_or_else(denied)?, &shop.key, &shop.validation)
        .map_err(|_| denied())?;
    let buyer = shop.buyers.fetch_add(1, Ordering::Relaxed); // a different buyer each time, as in a real sale
    let order = match &shop.store {
        Store::Noop => Order { order: buyer, ticket: buyer },
        Store::Etcd(etcd) => {
            let is_won = etcd.buy(buyer, buyer).await.map_err(failed)?;
            is_won.then_some(Order { order: buyer, ticket: buyer }).ok_or_else(sold_out)?
        }
        Store::Redis { connection, script } => {
            let mut connection = connection.clone();
            let left: i64 = script
                .key("stock:1")
                .key("buyers:1")
                .key("orders")
                .arg(wanted.quantity)
                .arg(buyer)
                .invoke_async(&mut connection)
                .await
                .map_err(failed)?;
            if left < 0 {
                return Err(sold_out());
            }
            Order { order: buyer, ticket: left }
        }
        Store::ReplicatedRedis { idle, script_hash, is_synced } => {
            let kept = idle.lock().map_err(failed)?.pop();
            let mut connection = match kept {
                Some(connection) => connection,
                None => redis_connection().await,
            };
            // One round trip for the purchase and the wait.
            let mut both = redis::pipe();
            both.cmd("EVALSHA").arg(script_hash).arg(3).arg(&["stock:1", "buyers:1", "orders"]);
            both.arg(wanted.quantity).arg(buyer);
            let (left, replicas): (i64, i64) = if *is_synced {
                both.cmd("WAITAOF").arg(&[1, 1, 5000]);
                let (left, (_, replicas)): (i64, (i64, i64)) =
                    both.query_async(&mut connection).await.map_err(failed)?;
                (left, replicas)
            } else {
                both.cmd("WAIT").arg(&[1, 5000]);
                both.query_async(&mut connection).await.map_err(failed)?
            };
            idle.lock().map_err(failed)?.push(connection);
            if replicas < 1 {
                return Err(failed("no replica has confirmed the purchase"));
            }
            (left >= 0).then_some(Order { order: buyer, ticket: left }).ok_or_else(sold_out)?
        }
        Store::LockMysql { connection, unlock, pool } => {
            let mut connection = connection.clone();
            loop {
                let got: Option<String> = redis::cmd("SET")
                    .arg("lock:1")
                    .arg(buyer)
                    .arg("NX")
                    .arg("PX")
                    .arg(3000)
                    .query_async(&mut connection)
                    .await
                    .map_err(failed)?;
                if got.is_some() {
                    break;
                }
                tokio::time::sleep(std::time::Duration::from_millis(2)).await;
            }
            let bought = take_from_mysql(pool, &wanted, buyer).await;
            let _: i64 = unlock
                .key("lock:1")
                .arg(buyer)
                .invoke_async(&mut connection)
                .await
                .map_err(failed)?;
            bought?
        }
        Store::Pg { pool, lock: false } | Store::PgUnits(pool) => {
            let buy = if matches!(shop.store, Store::PgUnits(_)) { PG_BUY_UNIT } else { PG_BUY };
            let client = pool.get().await.map_err(failed)?;
            let statement = client.prepare_cached(buy).await.map_err(failed)?;
            let row = client
                .query_opt(&statement, &[&wanted.sale, &wanted.quantity, &buyer])
                .await
                .map_err(failed)?;
            let row = row.ok_or_else(sold_out)?;
            Order { order: row.get(0), ticket: row.get(1) }
        }
        Store::Pg { pool, lock: true } => {
            let mut client = pool.get().await.map_err(failed)?;
            let tx = client.transaction().await.map_err(failed)?;
            let read = tx
                .prepare_cached("select units from stock where sale = $1 for update")
                .await
                .map_err(failed)?;
            let units: i64 = tx.query_one(&read, &[&wanted.sale]).await.map_err(failed)?.get(0);
            if units < wanted.quantity {
                return Err(sold_out());
            }
            let take = tx
                .prepare_cached("update stock set units = units - $2 where sale = $1")
                .await
                .map_err(failed)?;
            tx.execute(&take, &[&wanted.sale, &wanted.quantity]).await.map_err(failed)?;
            let put = tx
                .prepare_cached("insert into orders (sale, buyer, quantity, ticket) values ($1, $3, $2, $4) returning id")
                .await
                .map_err(failed)?;
            let row = tx
                .query_one(&put, &[&wanted.sale, &wanted.quantity, &buyer, &units])
                .await
                .map_err(failed)?;
            tx.commit().await.map_err(failed)?;
            Order { order: row.get(0), ticket: units }
        }
    };
    Ok((StatusCode::CREATED, Json(order)))
}

async fn take_from_mysql(
    pool: &mysql_async::Pool,
    wanted: &Purchase,
    buyer: i64,
) -> Result<Order, Failure> {
    let mut client = pool.get_conn().await.map_err(failed)?;
    let mut tx = client.start_transaction(mysql_async::TxOpts::default()).await.map_err(failed)?;
    let units: Option<i64> = tx
        .exec_first("select units from stock where sale = ?", (wanted.sale,))
        .await
        .map_err(failed)?;
    let units = units.filter(|units| *units >= wanted.quantity).ok_or_else(sold_out)?;
    tx.exec_drop(
        "update stock set units = ? where sale = ?",
        (units - wanted.quantity, wanted.sale),
    )
    .await
    .map_err(failed)?;
    let put = "insert into orders (sale, buyer, quantity, ticket) values (?, ?, ?, ?)";
    tx.exec_drop(put, (wanted.sale, buyer, wanted.quantity, units)).await.map_err(failed)?;
    let order = tx.last_insert_id().and_then(|id| i64::try_from(id).ok()).unwrap_or(0);
    tx.commit().await.map_err(failed)?;
    Ok(Order { order, ticket: units })
}

async fn lock_mysql_store() -> Store {
    let Store::Redis { connection, .. } = redis_store().await else { unreachable!("just made") };
    let url = std::env::var("MYSQL_URL")
        .unwrap_or_else(|_| "mysql://peers:peers@127.0.0.1:7003/peers".into());
    let pool = mysql_async::Pool::new(url.as_str());
    let mut client = pool.get_conn().await.expect("MySQL at MYSQL_URL");
    for statement in [
        "drop table if exists stock",
        "drop table if exists orders",
        "create table stock (sale bigint primary key, units bigint not null) engine=innodb",
        "create table orders (id bigint primary key auto_increment, sale bigint, buyer bigint, quantity bigint, \
         ticket bigint, at timestamp default now(), unique (sale, buyer)) engine=innodb",
        "insert into stock values (1, 1000000000)",
    ] {
        client.query_drop(statement).await.expect("the schema");
    }
    drop(client);
    Store::LockMysql { connection, unlock: redis::Script::new(UNLOCK), pool }
}

async fn redis_connection() -> redis::aio::MultiplexedConnection {
    let client = redis::Client::open("redis://127.0.0.1:7001/").expect("a valid address");
    // By default, the client gives up after half a second, which `WAITAOF` can exceed.
    let config = redis::AsyncConnectionConfig::new().set_response_timeout(None);
    client.get_multiplexed_async_connection_with_config(&config).await.expect("Redis on 7001")
}

/// Resets Redis, and returns a store whose purchases wait for a replica. With `is_synced`, they
/// also wait until the replica has synced to disk.
async fn replicated_redis_store(is_synced: bool) -> Store {
    let Store::Redis { mut connection, script } = redis_store().await else {
        unreachable!("just made")
    };
    let script_hash = script.load_async(&mut connection).await.expect("SCRIPT LOAD");
    let mut idle = Vec::new();
    for _ in 0..CONNECTIONS {
        idle.push(redis_connection().await);
    }
    Store::ReplicatedRedis { idle: idle.into(), script_hash, is_synced }
}

async fn redis_store() -> Store {
    let mut connection = redis_connection().await;
    let _: () = redis::cmd("FLUSHALL").query_async(&mut connection).await.expect("FLUSHALL");
    let _: () = redis::cmd("SET")
        .arg("stock:1")
        .arg(STOCK)
        .query_async(&mut connection)
        .await
        .expect("SET");
    Store::Redis { connection, script: redis::Script::new(BUY) }
}

/// Opens a pool of Postgres connections, and runs the SQL in `schema`. The program's second
/// argument names the folder of the server's socket.
async fn pg_pool(connections: usize, schema: &str) -> deadpool_postgres::Pool {
    let mut config = deadpool_postgres::Config::new();
    config.host = Some(std::env::args().nth(2).unwrap_or_else(|| "/var/run/postgresql".into()));
    config.user = Some("postgres".into());
    config.dbname = Some("postgres".into());
    config.pool = Some(deadpool_postgres::PoolConfig::new(connections));
    let pool = config
        .create_pool(Some(deadpool_postgres::Runtime::Tokio1), tokio_postgres::NoTls)
        .expect("a pool");
    // Starting a backend takes milliseconds, which must not fall into the measured time.
    let mut clients = Vec::new();
    for _ in 0..connections {
        clients.push(pool.get().await.expect("PostgreSQL on its socket"));
    }
    clients[0].batch_execute(schema).await.expect("the schema");
    pool
}

#[tokio::main(flavor = "multi_thread", worker_threads = 2)]
async fn main() {
    let mode = std::env::args().nth(1).unwrap_or_default();
    let store = match mode.as_str() {
        "token" => {
            let claims = Claims { sub: 1, exp: 4_102_444_800 };
            println!(
                "{}",
                encode(
                    &Header::new(Algorithm::HS256),
                    &claims,
                    &EncodingKey::from_secret(SECRET).expect("a valid secret")
                )
                .expect("a token")
            );
            return;
        }
        "noop" => Store::Noop,
        "redis" => redis_store().await,
        "redis-wait" => replicated_redis_store(false).await,
        "redis-sync" => replicated_redis_store(true).await,
        "etcd" => {
            let address = std::env::args().nth(2).expect("the address of etcd's leader");
            Store::Etcd(etcd::Etcd::connect(&address).await.expect("etcd"))
        }
        "pg" => Store::Pg { pool: pg_pool(32, PG_SCHEMA).await, lock: false },
        "pg-lock" => Store::Pg { pool: pg_pool(32, PG_SCHEMA).await, lock: true },
        "pg-units" => {
            Store::PgUnits(pg_pool(CONNECTIONS, &format!("{PG_SCHEMA}; {PG_UNITS}")).await)
        }
        "redis-lock-mysql" => lock_mysql_store().await,
        _ => panic!(
            "usage: peers token|noop|redis|redis-wait|redis-sync|pg|pg-lock|pg-units|redis-lock-mysql|etcd"
        ),
    };
    let shop = Shop {
        key: DecodingKey::from_secret(SECRET).expect("a valid secret"),
        validation: Validation::new(Algorithm::HS256),
        buyers: AtomicI64::new(1),
        store,
    };
    let router = Router::new().route("/purchases", post(purchase)).with_state(Arc::new(shop));
    let listener = tokio::net::TcpListener::bind("127.0.0.1:8081").await.expect("port 8081");
    axum::serve(listener, router).await.expect("serving");
}
